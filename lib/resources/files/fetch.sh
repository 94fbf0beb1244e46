# shellcheck shell=sh
# Downloads a file from the first source that provides it. `fetchErrors` in fetch.ts explains the exit codes.
#
# The caller defines `sum_of`, `curl_url`, `wget_url` and the functions of `defineRetry` and `defineTimer`.

# fetch PART SHA256 STALL_SECONDS HEADERS URL...
# Downloads to the file PART, or exits. SHA256 and HEADERS can be empty. The other functions read these four settings.
# With HEADERS, the caller also defines `curl_with_headers`.
fetch() {
  local part="$1" expected="$2" stall_seconds="$3" headers="$4"
  shift 4

  # Fail early if the file cannot be written, and keep only data that can be resumed.
  touch "$part" || exit 83
  [ -s "$part" ] || rm -f "$part"

  # An interrupted run may have finished the download.
  if [ -n "$expected" ] && has_expected_checksum; then
    return 0
  fi

  retry_sources fetch_from "$@" || exit 82
}

# fetch_from URL
# Makes one attempt for `retry_sources`.
# shellcheck disable=SC2034 # `retry_sources` reads `source_error` and `received`.
fetch_from() {
  local url="$1" is_resumed=no status=0 output=''
  [ -z "$expected" ] || [ ! -s "$part" ] || is_resumed=yes
  attempt_download "$url" && return 0

  # Start afresh if the earlier data does not match this source: the checksum is wrong, or the range was refused.
  if [ "$is_resumed" = yes ]; then
    case $status.$output in
      0.* | 33.* | *'error: 416'* | *' 416'[:\ ]*[Rr]ange*)
        rm -f "$part"
        attempt_download "$url" && return 0
        ;;
    esac
  fi

  # Discard a complete file with the wrong checksum.
  if [ "$status" -eq 0 ] && [ -f "$part" ]; then
    output="checksum mismatch: got $(sum_of "$part"), expected $expected"
    rm -f "$part"
  fi
  # wget creates the file before it has a response.
  [ -s "$part" ] || rm -f "$part"
  source_error="$url: $output" received=$(count_received)
  return 1
}

count_received() {
  if [ -f "$part" ]; then echo $(($(wc -c <"$part"))); else echo 0; fi
}

report_received() {
  report_progress "$(($(count_received) / 1024)) KiB received"
}

# download_with_progress URL
# Prints the downloader's errors on stdout.
download_with_progress() {
  local code=0
  start_timer 3 report_received
  run_downloader "$1" 2>&1 || code=$?
  stop_timer
  return "$code"
}

# attempt_download URL
# Succeeds if the file is now complete. Sets the caller's `status` and `output` to those of curl or wget.
attempt_download() {
  # Without a checksum, nothing is resumed.
  [ -n "$expected" ] || rm -f "$part"
  status=0
  output=$(download_with_progress "$1") || status=$?

  if [ -n "$expected" ]; then
    has_expected_checksum && return 0
  else
    [ "$status" -eq 0 ] && [ -f "$part" ] && return 0
  fi

  # No other source can help without a program, or on a full disk.
  [ "$status" -ne 80 ] || exit 80
  if [ "$status" -ne 0 ] && is_disk_full "${part%/*}"; then
    rm -f "$part"
    echo 'no space left on device' >&2
    exit 81
  fi
  return 1
}

# run_downloader URL
run_downloader() {
  local url="$1"
  if command -v curl >/dev/null 2>&1; then
    # Without -N, curl 7.74 exits with 0 if it cannot write the end of the file.
    set -- -fsSLN --connect-timeout 20 --speed-limit 1000 --speed-time "$stall_seconds" -C - -o "$part"
    if [ -n "$headers" ]; then
      curl_with_headers "$url" "$headers" "$@"
    else
      curl_attempt curl_url "$url" "$@"
    fi
  elif ! command -v wget >/dev/null 2>&1; then
    return 80
  elif wget --version >/dev/null 2>&1; then
    wget_attempt "$url" -c -T "$stall_seconds" -O "$part"
  else
    # The wget of BusyBox. -T crashes the build of Debian 12.
    wget_attempt "$url" -c -O "$part"
  fi
}

has_expected_checksum() {
  [ -f "$part" ] && [ "$(sum_of "$part")" = "$expected" ]
}

# is_disk_full DIRECTORY
# Succeeds if less than 1 MiB is available.
is_disk_full() {
  local available_kib
  df -Pk "$1" | tail -n 1 | { read -r _ _ _ available_kib _ && [ "$available_kib" -lt 1024 ]; }
}
