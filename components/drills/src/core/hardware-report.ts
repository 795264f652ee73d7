/**
 * The file that `doctor --report` writes. People publish it, so it is built from an allow-list:
 * {@link publicReport} copies each field by name, and a text only if it has the expected form.
 */
import { describeRebootPhases, type RebootPhases, rebootPhasesIn } from '@mycelium/vms/core'

/** The parts of a report, in the order in which they are measured. */
export type Part = 'guests' | 'disk' | 'links' | 'takeover' | 'pause' | 'reboots'

/** Why a part is missing. The file has only these, because an error's text may name anything. */
export const REASONS = {
  'out-of-time': 'it did not fit into the time',
  failed: 'it failed',
  'no-guest': 'QEMU or the test guest is missing',
  'no-memory': 'too little memory is free',
  'no-node': 'no node runs on this machine',
  'no-other-member': 'no other member is connected',
  'no-second-host': 'there are no two members that can host one more guest',
} as const
export type Reason = keyof typeof REASONS

/** A value that is unknown is null. */
type Figures<Name extends string> = Readonly<Record<Name, number | null>>
type Texts<Name extends string> = Readonly<Record<Name, string | null>>

export type NetworkCard = Texts<'driver'> &
  Figures<'megabitsPerSecond' | 'mtu'> & { readonly isWireless: boolean }

export type Machine = Texts<'architecture' | 'cpuModel' | 'kernel' | 'system'> &
  Figures<'cpus' | 'memoryMebibytes' | 'loadAverage'> & {
    readonly isRoot: boolean
    readonly networkCards: readonly NetworkCard[]
  }

export type Guests = Texts<'qemu' | 'accelerator' | 'tier'>
export type Disk = Texts<'fileSystem' | 'bus'> & Figures<'syncs' | 'syncMsMedian' | 'syncMsMax'>
export type Link = Figures<'megabitsPerSecond' | 'plainTcpMegabitsPerSecond' | 'rttMs' | 'paths'>

export type Pause = Texts<'accelerator' | 'tier'> &
  Figures<'guestMebibytes' | 'checkpoints' | 'dirtyPagesMedian' | 'pauseMsMedian' | 'pauseMsP99'>

export type Takeover = Texts<'accelerator'> &
  Figures<'guestMebibytes' | 'silenceMs' | 'lagMsMedian'> & {
    /** False if both hosts of the guest were processes on this machine. */
    readonly isBetweenMembers: boolean
  }

export interface HardwareReport {
  /** The version of Mycelium. */
  readonly version: string | null
  readonly seconds: number | null
  readonly machine: Machine
  readonly guests: Guests | null
  readonly disk: Disk | null
  /** One entry for each member that was measured. */
  readonly links: readonly Link[]
  readonly takeover: Takeover | null
  readonly pause: Pause | null
  /** The phases of the last reboots after a failure in the network's history, oldest first. */
  readonly reboots: readonly RebootPhases[]
  /** What was not measured. `takeover` means the one between members. */
  readonly missing: readonly { readonly part: Part; readonly reason: Reason }[]
}

/** The leading numbers. The rest of a self-built kernel's release often names its machine. */
const VERSION = /^\d+\.\d+(?:\.\d+)?(?:-\d+(?![\da-z]))?/
const CPU_MODEL = /^[\w ()@.,+/-]{1,80}$/
const SYSTEM = /^[a-z-]{1,24}(?: \d{1,4}(?:\.\d{1,2})?)?$/
const WORD = /^[a-z][a-z\d_-]{0,23}$/
const ACCELERATOR = /^(?:kvm|tcg)$/
const TIER = /^(?:async|sync|log|hash|shadow)$/

/** Returns the report with only the fields and forms that may be published. */
export function publicReport(found: HardwareReport): HardwareReport {
  const { machine, guests, disk, takeover, pause } = found
  return {
    ...texts(found, { version: VERSION }),
    ...figures(found, ['seconds']),
    machine: {
      ...texts(machine, { architecture: WORD, cpuModel: CPU_MODEL }),
      ...figures(machine, ['cpus', 'memoryMebibytes', 'loadAverage']),
      ...texts(machine, { system: SYSTEM, kernel: VERSION }),
      isRoot: machine.isRoot,
      networkCards: machine.networkCards.map((card) => ({
        ...texts(card, { driver: WORD }),
        ...figures(card, ['megabitsPerSecond', 'mtu']),
        isWireless: card.isWireless,
      })),
    },
    guests: guests && texts(guests, { qemu: VERSION, accelerator: ACCELERATOR, tier: TIER }),
    disk: disk && {
      ...texts(disk, { fileSystem: WORD, bus: WORD }),
      ...figures(disk, ['syncs', 'syncMsMedian', 'syncMsMax']),
    },
    links: found.links.map((link) =>
      figures(link, ['megabitsPerSecond', 'plainTcpMegabitsPerSecond', 'rttMs', 'paths']),
    ),
    takeover: takeover && {
      isBetweenMembers: takeover.isBetweenMembers,
      ...texts(takeover, { accelerator: ACCELERATOR }),
      ...figures(takeover, ['guestMebibytes', 'silenceMs', 'lagMsMedian']),
    },
    pause: pause && {
      ...texts(pause, { accelerator: ACCELERATOR, tier: TIER }),
      ...figures(pause, ['guestMebibytes', 'checkpoints', 'dirtyPagesMedian']),
      ...figures(pause, ['pauseMsMedian', 'pauseMsP99']),
    },
    reboots: found.reboots.map(rebootPhasesIn),
    missing: found.missing.map(({ part, reason }) => ({ part, reason })),
  }
}

function texts<Name extends string>(
  from: Texts<NoInfer<Name>>,
  forms: Readonly<Record<Name, RegExp>>,
): Texts<Name> {
  const names = Object.keys(forms) as Name[]
  const kept = names.map((name) => [name, forms[name].exec(from[name] ?? '')?.[0] ?? null])
  return Object.fromEntries(kept) as Texts<Name>
}

function figures<Name extends string>(
  from: Figures<NoInfer<Name>>,
  names: readonly Name[],
): Figures<Name> {
  const kept = names.map((name) => {
    const value: number = from[name] ?? Number.NaN
    return [name, Number.isFinite(value) ? Math.round(value * 100) / 100 : null]
  })
  return Object.fromEntries(kept) as Figures<Name>
}

/** Formats the measurements for the terminal. */
export function describeHardwareReport(report: HardwareReport): string[] {
  const { disk, links, takeover, pause, reboots, missing } = report
  const rows: (readonly [label: string, text: string])[] = []
  if (pause) {
    const { pauseMsMedian, pauseMsP99, checkpoints, accelerator, tier } = pause
    const spread = `99 % of ${checkpoints} below ${pauseMsP99} ms`
    rows.push(['pause', `${pauseMsMedian} ms per checkpoint, ${spread} (${accelerator}, ${tier})`])
  }
  for (const { megabitsPerSecond, rttMs } of links)
    rows.push(['link', `${megabitsPerSecond} Mbit/s, round trip ${rttMs ?? '?'} ms`])
  if (disk) {
    const { syncMsMedian, syncMsMax, syncs } = disk
    rows.push(['disk', `${syncMsMedian} ms per sync, ${syncMsMax} ms at most of ${syncs}`])
  }
  if (takeover) {
    const where = takeover.isBetweenMembers ? 'two members' : 'two processes on this machine'
    rows.push(['takeover', `the guest was silent for ${takeover.silenceMs} ms, between ${where}`])
  }
  for (const phases of reboots) rows.push(['reboot', describeRebootPhases(phases)])
  for (const { part, reason } of missing) {
    const what = part === 'takeover' ? 'takeover between members' : part
    rows.push(['missing', `${what}: ${REASONS[reason]}`])
  }
  return rows.map(([label, text]) => `${label.padEnd(8)}  ${text}`)
}
