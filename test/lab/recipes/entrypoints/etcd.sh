#!/bin/sh
# Starts etcd 3.5 in an image tagged 3.6, which the lab cannot obtain. Two flags are translated to their 3.5 names.
set -eu
for word; do
  shift
  case $word in
    --feature-gates=InitialCorruptCheck=*) word=--experimental-initial-corrupt-check=${word##*=} ;;
    --watch-progress-notify-interval=*) word=--experimental-${word#--} ;;
  esac
  set -- "$@" "$word"
done
exec /usr/local/libexec/etcd "$@"
