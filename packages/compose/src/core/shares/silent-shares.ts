/** Finds the shares whose servers do not answer the guest, and describes them. */
import { OWN_FOLDER } from '../apply/guest-scripts.ts'
import { problemsIn } from './mount-script.ts'
import { shareNameOf } from '../model/share-mount.ts'

const MARK = 'share:'
/** The usage probe sees the guest's /srv as /disk. */
const SCRIPT = `${OWN_FOLDER.replace('/srv', '/disk')}/shares`

/** The usage probe's command that checks the servers. */
export const SHARES_PROBE: string = `[ ! -e ${SCRIPT} ] || sh ${SCRIPT} check | sed s/^/${MARK}/`

/** Returns the problem of each share that {@link SHARES_PROBE} reports, by its name. */
export function silentSharesIn(lines: readonly string[]): Record<string, string> {
  const own = lines.filter((line) => line.startsWith(MARK)).map((line) => line.slice(MARK.length))
  return Object.fromEntries([...problemsIn(own)].map(([key, one]) => [shareNameOf(key), one]))
}

/** Describes each silent share. One that a service waits for is reported with that service. */
export function silentShareMessages(
  silentShares: Readonly<Record<string, string>>,
  services: readonly { readonly waitsFor?: { readonly share: string } | undefined }[],
): string[] {
  return Object.entries(silentShares)
    .filter(([name]) => !services.some(({ waitsFor }) => waitsFor?.share === name))
    .map(([name, problem]) => `the share ${name} is unreachable: ${problem}`)
}
