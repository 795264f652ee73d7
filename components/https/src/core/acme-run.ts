/** The script that runs acme.sh, and the reading of its errors. */

/** The exit code if a program is missing. Its name is then the output. */
export const EXIT_MISSING = 69
const REASON_LENGTH_MAX = 400
const RATE_LIMIT =
  "the CA's rate limit is reached, so wait, and use its staging server for experiments: "

/**
 * A script for Bash, whose arguments are those of acme.sh. It reads pairs of a file name and a text
 * from its input, keeps the files in memory, and prints the certificate chain. acme.sh would pass
 * tokens to curl and sed as arguments, which all users of a machine see, so two functions move them
 * into pipes. acme.sh has no signal handler, so it is given one that removes its TXT records.
 */
export const RUN_SCRIPT: string = String.raw`set -e; umask 077
for tool in curl openssl; do
  type -P $tool > /dev/null || { echo $tool; exit ${EXIT_MISSING}; }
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
        printf '%s "' $wanted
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
cat out/*/fullchain.cer`

/** Returns the TXT records that acme.sh could not remove, which its exit code does not show. */
export function leftRecordsIn(errors: string): string[] {
  return [...new Set(errors.match(/(?<=Error removing txt for domain: ?)[\w.-]+/g))]
}

/** Returns the cause of a failure in one line, without the secrets. */
export function reasonOf(errors: string, secrets: readonly string[]): string {
  const lines = errors
    .split('\n')
    .map((line) => line.replace(/^\[[^\]]*\] */, '').trim())
    .map((line) =>
      line.replace(/^Please refer to \S+ for error code: /, 'curl has failed with code '),
    )
    .filter((line) => line !== '' && !/^(?:Please (?:add|check log)|See: )/.test(line))
  const text = secrets
    .toSorted((one, other) => other.length - one.length)
    .reduce((said, secret) => said.replaceAll(secret, '***'), [...new Set(lines)].join('; '))
  const detail = /"detail": ?"((?:[^"\\]|\\.)*)"/.exec(text)?.[1]
  const limit = text.includes('urn:ietf:params:acme:error:rateLimited') ? RATE_LIMIT : ''
  return (limit + (detail ?? text)).replaceAll(/\p{Cc}/gu, ' ').slice(0, REASON_LENGTH_MAX)
}
