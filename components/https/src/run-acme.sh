#!/bin/bash
# Runs acme.sh with these arguments. It reads pairs of a file name and a text from its input, keeps
# the files in memory, and prints the certificate chain. acme.sh would pass tokens to curl and sed
# as arguments, which all users of a machine see, so two functions move them into pipes. acme.sh has
# no signal handler, so it is given one that removes its TXT records.
set -e; umask 077
# The exit code is EXIT_MISSING of core/acme-run.ts.
for tool in curl openssl; do
  type -P $tool > /dev/null || { echo $tool; exit 69; }
done
folder=$(mktemp -d /dev/shm/mycelium-acme-XXXXXX)
trap 'rm -rf "$folder"' EXIT
trap 'trap "" TERM; kill 0; wait; exit 1' TERM
cd "$folder"; mkdir dnsapi
while IFS= read -r -d '' name && IFS= read -r -d '' text; do printf %s "$text" > "$name"; done
curl() {
  local word wanted=
  [ "$1" = --silent ] || { command curl "$@"; return; }
  for word; do
    case $wanted:$word in
      :-[HX] | :--dump-header | :--cacert | :--user-agent | :--data | :--connect-timeout)
        wanted=$word ;;
      :-*) echo "$word" ;;
      *)
        [ "$wanted" ] || wanted=--url
        printf '%s "' "$wanted"
        printf %s "$word" | command sed -z 's/[\\"]/\\&/g; s/\n/\\n/g; s/\r/\\r/g'
        echo '"'; wanted= ;;
    esac
  done | command curl --max-time 60 --config -
}
sed() {
  case $#:$1 in 1:s*=*) command sed -f <(printf '%s\n' "$1") ;; *) command sed "$@" ;; esac
}
export -f curl sed
HOME=$folder TMPDIR=$folder bash -c 'trap "_clearupdns; exit 1" TERM; . "$0"' ./acme.sh \
  --home "$folder" --config-home "$folder" \
  --cert-home "$folder/out" --log /dev/null "$@" > /dev/null &
wait $!
cat out/*/fullchain.cer
