/** Generates the script with which the guest mounts shares. */
import { quoted } from '../apply/guest-scripts.ts'
import { mountPointOf, type ShareMount, MOUNTED_FOLDER } from '../model/share-mount.ts'

/** How long a server has to accept a connection. The kernel alone would try for minutes. */
const CONNECT_SECONDS_MAX = 5
/** How long a mount may take, including loading the kernel's modules under emulation. */
const MOUNT_SECONDS_MAX = 90

/**
 * Returns a script that mounts what is not mounted yet, and prints `KEY PROBLEM` for each failure.
 * The options go through a file, so that a password appears in no process's arguments. With the
 * argument `check`, it mounts nothing, and prints such a line for each server that does not answer.
 */
export function sharesScript(mounts: readonly ShareMount[]): string {
  const calls = mounts.map(
    ({ key, address, port, entry }) =>
      `attach ${quoted(key, mountPointOf(key), address, `${port}`)} <<'ENTRY'\n${entry}\nENTRY`,
  )
  return `mode=\${1-}
answers() {
  nc.openbsd -z -w ${CONNECT_SECONDS_MAX} "$3" "$4" < /dev/null > /dev/null 2>&1 && return
  echo "$1 $3 does not answer on port $4"
  return 1
}
attach() {
  if [ "$mode" = check ]; then
    answers "$@" &
    return
  fi
  [ ! -L "${MOUNTED_FOLDER}/$1" ] || return 0
  answers "$@" || return 0
  mkdir -p "$2"
  table=$(mktemp "${MOUNTED_FOLDER}/.table.XXXXXX")
  cat > "$table"
  if said=$(timeout -s KILL ${MOUNT_SECONDS_MAX} mount -T "$table" "$2" 2>&1); then
    ln -sfn "$2" "${MOUNTED_FOLDER}/$1"
  else
    said=$(echo "$said" | sed -n '$s/.*: //p')
    echo "$1 $3 does not let the guest mount it (\${said:-no answer in time})"
  fi 2> /dev/null
  rm -f "$table"
}
${calls.join('\n')}
wait`
}

/** Parses what {@link sharesScript} prints into the problem of each key. */
export function problemsIn(lines: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    lines.flatMap((line) => {
      const [, key, problem = ''] = /^(\S+) (.+)$/.exec(line) ?? []
      return key === undefined ? [] : [[key, problem] as const]
    }),
  )
}
