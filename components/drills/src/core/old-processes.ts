/** Finds the processes that an upgrade has not replaced. */

export interface SeenProcess {
  readonly pid: number
  /** Its command line. */
  readonly args: readonly string[]
}

/** The end of the path by which a release's program is started. */
const ENTRY = '/dist/bin.js'

/** Later arguments may name another program, as a mount's process names the installed one. */
const entryIn = (args: readonly string[]) => args.find((arg) => arg.endsWith(ENTRY))

/**
 * Returns the processes of `after` that are old. One is old if it has run since `before` without
 * executing another program, as a QEMU may, or if it runs a file of a release that ran then.
 */
export function oldProcesses(
  before: readonly SeenProcess[],
  after: readonly SeenProcess[],
): readonly SeenProcess[] {
  const keyOf = ({ pid, args }: SeenProcess): string => [pid, ...args].join('\0')
  const unchanged = new Set(before.map(keyOf))
  const releases = before
    .flatMap(({ args }) => entryIn(args) ?? [])
    .map((entry) => `${entry.slice(0, -ENTRY.length)}/`)
  const runsOld = ({ args }: SeenProcess): boolean =>
    releases.some((folder) => (entryIn(args) ?? args[0])?.startsWith(folder))
  return after.filter((one) => unchanged.has(keyOf(one)) || runsOld(one))
}
