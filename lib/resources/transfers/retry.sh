# shellcheck shell=sh
# The retry policy of all transfers, which docs/reference/transfers.md describes. Its state is in the variables `retry_*`.
#
# retry.ts defines `report_progress TEXT`, the patterns `retry_transient`, `retry_ambiguous` and `retry_unreachable`, and
# the limits `retry_failing_seconds`, `retry_unreachable_seconds`, `retry_min_attempts` and `retry_max_pause`.
# shellcheck disable=SC2154

# retry COMMAND...
# Runs a command that only downloads, in a subshell. Only the last attempt's stderr is passed on.
retry() {
  local errors='' code=0
  begin_transfer
  while :; do
    { errors=$("$@" 2>&1 >&3 3>&-); } 3>&1 && code=0 || code=$?
    if [ "$code" -eq 0 ] || ! await_retry "$errors"; then break; fi
  done
  print_errors "$errors"
  [ "$code" -eq 0 ] || report_attempts
  return "$code"
}

# retry_sources FUNCTION SOURCE...
# Calls `FUNCTION SOURCE` for each source until one succeeds, and pauses only after all have failed. The function sets
# `source_error`, and `received` if it can resume. Prints a line on stderr for each source that failed.
retry_sources() {
  local attempt="$1" source='' source_error='' received=0 errors='' previous='' wanted='' newline='
'
  shift
  begin_transfer
  while :; do
    previous=$errors errors=''
    for source; do
      source_error=${previous%%"$newline"*} previous=${previous#*"$newline"}
      # Later rounds ask only the sources that are the most likely to recover.
      if [ -z "$wanted" ] || [ "$(classify_failure "$source_error")" = "$wanted" ]; then
        if "$attempt" "$source"; then
          print_errors "${errors%"$newline"}"
          return 0
        fi
      fi
      errors=$errors$(printf %s "$source_error" | tr '\n' ' ')$newline
    done

    if await_retry "$errors" "$received"; then wanted=$retry_kind
    # An unreachable source may have started while the others kept failing.
    elif [ "$wanted" = transient ]; then wanted=unreachable
    else break
    fi
  done
  print_errors "${errors%"$newline"}"
  report_attempts
  return 1
}

# print_errors TEXT
# Hides the query of each URL, which can be a token or a signature.
print_errors() {
  case $1 in
    '') ;;
    *'://'*'?'*) printf '%s\n' "$1" | sed 's|\(://[^ "?]*?\)[^ "]*[^ ":]|\1hidden|g' ;;
    *) printf '%s\n' "$1" ;;
  esac >&2
}

begin_transfer() {
  retry_attempts=1 retry_failures=0 retry_repeats=0 retry_doubts=0 retry_received=0 retry_paused=0
  retry_kind='' retry_request='' retry_started='' retry_since=''
}

# await_retry ERRORS [RECEIVED]
# Pauses and succeeds if a failed transfer should be tried again. RECEIVED is the amount of data so far, in any unit.
await_retry() {
  local now='' reason='' tenths=0
  retry_kind=$(classify_failure "$1")
  [ "$retry_kind" != permanent ] || return 1
  now=$(date +%s)
  count_failure "$1" "${2:-0}"
  is_within_retry_limits || return 1

  retry_attempts=$((retry_attempts + 1))
  reason=$(printf '%s\n' "$1" | grep -Eio -e "$retry_transient" -e "$retry_ambiguous" -e "$retry_unreachable" | head -n 1)
  tenths=$(select_retry_pause "$1")
  retry_paused=$((retry_paused + tenths))
  report_progress "attempt $retry_attempts in $((tenths / 10)).$((tenths % 10)) s, after \"$reason\""
  # Some builds of BusyBox sleep only for whole seconds.
  sleep "$((tenths / 10)).$((tenths % 10))" 2>/dev/null || sleep $(((tenths + 9) / 10))
}

# classify_failure ERRORS
classify_failure() {
  if printf '%s\n' "$1" | grep -Ei -e "$retry_transient" >/dev/null; then echo transient
  elif printf '%s\n' "$1" | grep -Ei -e "$retry_unreachable" >/dev/null; then echo unreachable
  elif printf '%s\n' "$1" | grep -Ei -e "$retry_ambiguous" >/dev/null; then echo ambiguous
  else echo permanent
  fi
}

# count_failure ERRORS RECEIVED
# Updates these counters, with the caller's `now`:
#   retry_failures   All failures since data last arrived.
#   retry_doubts     Those of them that were not clearly transient.
#   retry_repeats    The consecutive failures of one request, which a URL or digest identifies, since `retry_since`.
#   retry_paused     The tenths of a second of all pauses since then.
count_failure() {
  local request=''
  request=$retry_kind$(printf '%s\n' "$1" | grep -Ei -e "$retry_transient" | grep -Eo 'https?://[^ "?]+|sha256:[0-9a-f]+')
  if [ "$2" -gt "$retry_received" ]; then retry_received=$2 retry_failures=0 retry_doubts=0 retry_request=''; fi
  if [ "$request" != "$retry_request" ]; then retry_request=$request retry_repeats=0 retry_paused=0 retry_since=$now; fi
  retry_started=${retry_started:-$now} retry_failures=$((retry_failures + 1)) retry_repeats=$((retry_repeats + 1))
  [ "$retry_kind" = transient ] || retry_doubts=$((retry_doubts + 1))
}

# If a fifth of all requests fail, one of them fails 10 times in a row with a probability of 1e-7. A program that needs
# 10 requests and keeps nothing fails 100 times with a probability of 1e-5.
is_within_retry_limits() {
  local scale="${KONVERGE_PATIENCE:-1}" seconds=$((now - retry_since)) kind="$retry_kind"
  # A new host's clock can be set back.
  [ "$seconds" -ge $((retry_paused / 10)) ] || seconds=$((retry_paused / 10))
  [ "$retry_failures" -lt $((100 * scale)) ] && [ $((now - retry_started)) -lt $((3600 * scale)) ] || return 1
  # A source that has answered during this transfer is probably restarting.
  if [ "$kind" = unreachable ] && [ "$retry_failures" -gt "$retry_doubts" ]; then kind=transient; fi
  case $kind in
    transient)
      { [ "$retry_repeats" -lt $((10 * scale)) ] && [ "$seconds" -lt $((60 * scale)) ]; } ||
        may_outage_end $((retry_failing_seconds * scale))
      ;;
    unreachable)
      { [ "$retry_doubts" -lt 3 ] && [ "$seconds" -lt 5 ]; } || may_outage_end $((retry_unreachable_seconds * scale))
      ;;
    ambiguous) [ "$retry_doubts" -lt 5 ] ;;
  esac
}

# may_outage_end LIMIT
# Succeeds until one request has failed for LIMIT seconds, and has had its attempts. Reads the caller's `seconds`.
may_outage_end() {
  [ "$seconds" -lt "$1" ] || [ "$retry_repeats" -lt "$retry_min_attempts" ]
}

# select_retry_pause ERRORS
# Prints tenths of a second. The pause grows quickly while one request fails, and slowly while different ones do.
select_retry_pause() {
  local tenths=0 requested=0
  case $((retry_repeats + retry_failures / 10)) in
    1 | 2) tenths=2 ;;
    3 | 4) tenths=5 ;;
    5 | 6) tenths=10 ;;
    7 | 8) tenths=20 ;;
    9) tenths=40 ;;
    # Hosts behind one address share a rate limit, so they must not return together.
    *) tenths=$((50 + $$ % 40)) ;;
  esac
  [ "$retry_kind" != transient ] || requested=$(printf '%s\n' "$1" | grep -Ei -e "$retry_transient" | find_shortest_delay)
  echo $((requested * 10 > tenths ? requested * 10 : tenths))
}

# Reads one error for each source, and prints the seconds until the first of them accepts another request.
find_shortest_delay() {
  local line='' delay='' shortest="$retry_max_pause"
  while IFS= read -r line; do
    delay=${line##*'(retry after '} delay=${delay%' s)'}
    case $delay in '' | 0* | *[!0-9]* | ??????????*) delay=0 ;; esac
    [ "$delay" -ge "$shortest" ] || shortest=$delay
  done
  echo "$shortest"
}

# Ends the output of a transfer that has failed. failures.ts reads this line.
report_attempts() {
  [ "$retry_attempts" -gt 1 ] || return 0
  case $retry_kind in
    transient) echo "gave up after $retry_attempts attempts: the source keeps failing" ;;
    unreachable) echo "gave up after $retry_attempts attempts: the source is unreachable" ;;
    *) echo "gave up after $retry_attempts attempts" ;;
  esac >&2
}
