/** Generates the shell code with which a booting guest waits for its shares. */
import type { ComposeModel } from '../model/project-source.ts'
import { MOUNTED_FOLDER, SHARES_FOLDER } from '../model/share-mount.ts'

const RETRY_SECONDS = 5
/** The pause after a server has denied access. A NAS blocks clients that fail to log in often. */
const DENIED_RETRY_SECONDS = 60

/** The keys of the mounts that each service needs, directly or through its dependencies. */
export type ShareNeeds = Readonly<Record<string, readonly string[]>>

/** Returns the keys of the mounts that a service binds itself. */
export function shareKeysOf({ services }: ComposeModel, service: string): string[] {
  return (services[service]?.volumes ?? []).flatMap(({ source = '' }) =>
    source.startsWith(`${SHARES_FOLDER}/`)
      ? source.slice(SHARES_FOLDER.length + 1).split('/', 1)
      : [],
  )
}

interface BootRound {
  /** For each service to start, its name and the keys that it needs, as quoted words. */
  readonly wanted: readonly string[]
  /** The shell commands that stop the stopped services, and that start the ones that follow. */
  readonly stop: string
  readonly up: string
  readonly ownFolder: string
  readonly turnFolder: string
}

/**
 * Returns the end of the boot script of a project with shares. It starts each service once, as soon
 * as its shares are mounted. While one is missing, it runs the newest boot script again, because
 * the owner may stop or start services meanwhile.
 */
export function bootRound({ wanted, stop, up, ownFolder, turnFolder }: BootRound): string {
  const picks = wanted.map((words) => `pick ${words}`)
  return `[ -e ${turnFolder}/begun ] || ${stop || ':'}
: > ${turnFolder}/begun
missing=$(sh ${ownFolder}/shares) ready=
pick() {
  service=$1
  shift
  for key; do [ -L "${MOUNTED_FOLDER}/$key" ] || return 0; done
  [ -e "${turnFolder}/begun.$service" ] || ready="$ready $service"
}
${picks.join('\n')}
[ -z "$ready" ] || ${up} $ready || [ -n "$missing" ]
for service in $ready; do : > "${turnFolder}/begun.$service"; done
echo "$missing" > ${turnFolder}/shares.boot
mv -f ${turnFolder}/shares.boot ${turnFolder}/shares
[ -n "$missing" ] || exit 0
rm -f ${turnFolder}/boot
case $missing in *denied*) sleep ${DENIED_RETRY_SECONDS} ;; *) sleep ${RETRY_SECONDS} ;; esac
exec sh ${ownFolder}/boot`
}
