/** Describes the delay of a VM or a project, with its cause and its remedies. */
import { toDo } from '@mycelium/interface/errors'
import type { DelayFigures, DelayReport } from './delay-watch.ts'

/** The targets that a remedy suggests. */
const TARGETS_MS = [500, 1_000, 2_000, 5_000, 10_000, 30_000, 60_000]
const TO_SURVIVE_DISK =
  "If it may reboot after a failure, run in its Compose file's directory: " +
  'mycelium deploy --survive disk'

export interface DelayedGuest {
  readonly name: string
  readonly delay?: DelayReport | undefined
  /** True for a project, which can change what survives. */
  readonly isProject?: boolean | undefined
  /** Its active host, and the standbys that are in sync. */
  readonly node?: string | undefined
  readonly protectedBy?: readonly string[] | undefined
}

export interface DelayTrouble {
  readonly kind: NonNullable<DelayReport['lasting']>['kind']
  /** What is wrong, without a capital letter or a full stop. */
  readonly message: string
  readonly fix: string
}

/** Returns a text such as `within its target of 250 ms; slowed down by 60 %`. */
export function delayText(report: DelayReport): string {
  const { delayMs, maxDelayMs, slowdown } = report
  const target = `its target of ${timeText(maxDelayMs)}`
  const delay = delayMs === undefined ? `within ${target}` : `${timeText(delayMs)}, over ${target}`
  const slowed = slowdown > 0 ? `; slowed down by ${percent(slowdown)}` : ''
  // A trouble names the cause itself.
  return `${delay}${slowed}${report.lasting ? '' : because(report)}`
}

/** Returns the delay or slowdown that has lasted, if there is one. */
export function delayTroubleOf(guest: DelayedGuest): DelayTrouble | undefined {
  const lasting = guest.delay?.lasting
  if (lasting === undefined) return undefined
  const { kind, delayMs, maxDelayMs, slowdown } = lasting
  const what =
    kind === 'delayed'
      ? `its responses wait up to ${timeText(delayMs)} instead of ${timeText(maxDelayMs)}`
      : `it has long been slowed down by ${percent(slowdown)} to keep its responses quick`
  const longerMs = kind === 'delayed' ? TARGETS_MS.find((ms) => ms >= delayMs) : undefined
  const longer = longerMs && timeText(longerMs).replace(' ', '')
  const remedies = [
    remedyOf(lasting.cause, guest),
    longer && `accept the delay: mycelium vm change ${guest.name} --max-delay ${longer}`,
  ]
  return {
    kind,
    message: `${what}${because(lasting)}`,
    fix: remedies.filter(Boolean).join('; or ') + (guest.isProject ? `. ${TO_SURVIVE_DISK}` : ''),
  }
}

/** Returns a warning if a daemon has dropped the target of a request, as earlier releases do. */
export function ignoredDelay(
  wanted: { readonly maxDelayMs?: number | undefined },
  got: typeof wanted,
): string[] {
  if (!wanted.maxDelayMs || got.maxDelayMs !== undefined) return []
  return [toDo('--max-delay is ignored, because the daemon is too old', 'restart it to update it')]
}

export function rateText(bytesPerSecond: number): string {
  return `${Number((bytesPerSecond / 1e6).toPrecision(2))} MB/s`
}

function remedyOf(cause: string | undefined, guest: DelayedGuest): string {
  const { name, node = 'its host', protectedBy = [] } = guest
  // With several standbys, the slowest is not known.
  const standby = protectedBy.length === 1 ? protectedBy.join() : 'NODE'
  const measure = `on ${node}: mycelium bench net ${standby}`
  if (cause === 'link') return `give its hosts a faster link (measure it ${measure})`
  if (cause === 'standby-disk') {
    const move = `mycelium vm rules ${name} --avoid ${standby}, then mycelium rebalance`
    return `give the standby a faster disk, or move it: ${move}`
  }
  if (cause === 'cpu') return 'stop other work on its hosts, or spread it: mycelium rebalance'
  return `look for a busy host, and measure the link ${measure}`
}

function because({
  cause,
  linkBytesPerSecond: rate,
}: Pick<DelayFigures, 'cause' | 'linkBytesPerSecond'>): string {
  if (cause === 'link')
    return `, because the link to a standby is too slow${rate ? ` at ${rateText(rate)}` : ''}`
  if (cause === 'standby-disk') return ", because a standby's disk cannot keep up"
  return cause === 'cpu' ? ', because a host lacks CPU time' : ''
}

const percent = (share: number): string => `${Math.round(100 * share)} %`
const timeText = (ms: number): string => (ms < 1_000 ? `${ms} ms` : `${ms / 1_000} s`)
