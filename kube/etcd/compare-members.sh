# shellcheck shell=sh
# Finds out whether the members of etcd have the same data. It decides in shell, because the backup timer runs it too.
#
# The caller defines this function:
#   ask_etcd ARG...   Runs etcdctl with a client certificate, and without endpoints.

# compare_members ENDPOINT...
# Prints `member ENDPOINT STANDING CLUSTER_ID REVISION LEADER_ID [HASH]` for each voting member that responds, and then
# `verdict VERDICT`. comparison.ts describes the values.
compare_members() {
  local endpoints="$*" statuses='' reads='' hashes='' result='' verdict='' previous='' rank=1 count=0 revision=0 attempt
  for attempt in 1 2 3 4; do
    statuses=$(ask_members status "$endpoints" 3 endpoint status | grep -v '"isLearner":true')
    endpoints=$(printf '%s\n' "$statuses" | cut -d ' ' -f 2)
    count=$(printf '%s\n' "$statuses" | grep -c .)

    # The first attempt hashes at the highest revision, which is enough for a healthy cluster. The others use one that
    # most members have, and add a linearizable read, which tells a member that lags from one that has lost writes.
    if [ "$attempt" -gt 1 ]; then
      rank=$((count / 2 + 1))
      reads=$(ask_members read "$(printf '%s\n' "$statuses" | grep '"leader":[1-9]' | cut -d ' ' -f 2)" 3 get health)
    fi
    hashes=
    if [ "$count" -gt 1 ]; then
      revision=$(printf '%s\n' "$statuses" | sed 's/.*"revision":\([0-9]*\).*/\1/' | sort -rn | sed -n "${rank}p")
      hashes=$(ask_members hash "$endpoints" 20 endpoint hashkv --rev="$revision")
    fi
    result=$(printf '%s\n' "$statuses" "$reads" "$hashes" | judge_members $#)

    # A compaction between two answers makes their hashes incomparable, so anything but agreement is checked again.
    previous=$verdict verdict=${result##* }
    if [ "$count" -lt 2 ] || [ "$verdict" = agreed ] || [ "$previous $verdict" = 'diverged diverged' ]; then break; fi
  done
  printf '%s\n' "$result"
}

# ask_members LABEL ENDPOINTS SECONDS ARG...
# Asks all members at once. Prints `LABEL ENDPOINT JSON` for each answer.
ask_members() {
  local label="$1" endpoints="$2" seconds=$(($3 * ${KONVERGE_PATIENCE:-1})) answer='' endpoint
  shift 3
  for endpoint in $endpoints; do
    {
      answer=$(ask_etcd --endpoints="$endpoint" --command-timeout="${seconds}s" "$@" -w json 2>/dev/null) &&
        printf '%s\n' "$label $endpoint $answer"
    } &
  done
  wait
}

# judge_members CLUSTER_SIZE
# Turns the answers on stdin into the output of `compare_members`.
judge_members() {
  awk -v size="$1" '
    # Returns a string, because an ID has more digits than a number of awk.
    function field(name) {
      if (!match($0, "\"" name "\":-?[0-9]+")) return "0"
      return substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3)
    }
    function comparable(a, b) { return (a in hash) && (b in hash) && compacted[a] == compacted[b] }
    # A linearizable read includes every write that any member had before.
    function lacks_writes(a, b) { return (a in latest) && latest[a] + 0 < revision[b] + 0 }
    function differ(a, b) {
      return cluster[a] != cluster[b] || lacks_writes(a, b) || lacks_writes(b, a) || (comparable(a, b) && hash[a] != hash[b])
    }
    # After a restore, the machines that it left out can come back and outnumber the restored member.
    function may_be_restored(a, b) { return cluster[a] != cluster[b] && revision[a] + 0 > revision[b] + 0 }

    $1 == "status" { count++; cluster[$2] = field("cluster_id"); revision[$2] = field("revision"); leader[$2] = field("leader") }
    $1 == "read" { latest[$2] = field("revision") }
    $1 == "hash" { hash[$2] = field("hash"); compacted[$2] = field("compact_revision") }

    END {
      for (a in cluster) for (b in cluster) {
        if (differ(a, b)) differences++
        else if (a == b ? size == 1 || (a in hash) : comparable(a, b)) { votes[a]++; matches++ }
      }
      for (a in cluster) if (votes[a] > size / 2) good[a] = 1
      for (a in cluster) for (b in good) if (differ(a, b)) {
        odd[a] = 1
        outvoted++
        if ((a in good) || may_be_restored(a, b)) disputed++
      }

      if (differences) verdict = (outvoted && !disputed) ? "diverged" : "split"
      else verdict = (count && matches == count * count) ? "agreed" : "unknown"
      for (a in cluster) {
        standing = "unverified"
        if (verdict != "split" && (a in good)) standing = "good"
        if (verdict != "split" && (a in odd)) standing = "odd"
        print "member", a, standing, cluster[a], revision[a], leader[a], hash[a]
      }
      print "verdict", verdict
    }'
}
