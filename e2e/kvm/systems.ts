/** The systems that the nested machine boots, and what the product must do on each. */
import type { TrackerTierName } from '../../packages/ram/src/index.ts'

export interface System {
  /** The Debian release, with its own kernel, systemd, udev and QEMU. */
  readonly suite: 'bookworm' | 'trixie'
  /** If false, the system call fails with ENOSYS and there is no device, as on Raspberry Pi OS. */
  readonly hasUserfaultfd: boolean
  /** The tiers that must work for root, best first. */
  readonly rootTiers: readonly TrackerTierName[]
  /** The tier that a user in the group kvm must get. */
  readonly userTier: TrackerTierName
  /** The parts that run unless others are named. */
  readonly parts: readonly Part[]
}

/**
 * The first system has the newest kernel and QEMU, and all tiers. Each other one repeats only the
 * parts that its difference can affect.
 */
export const SYSTEMS = {
  'debian-13': {
    suite: 'trixie',
    hasUserfaultfd: true,
    rootTiers: ['async', 'sync', 'log', 'hash', 'shadow'],
    userTier: 'async',
    parts: [
      'start',
      'avx',
      'free-pages',
      'offload',
      'notifiers',
      'scans',
      'drill',
      'uefi',
      'takeover',
    ],
  },
  // Its kernel, its QEMU and its best tier differ.
  'debian-12': {
    suite: 'bookworm',
    hasUserfaultfd: true,
    rootTiers: ['sync', 'log', 'hash', 'shadow'],
    userTier: 'log',
    parts: ['start', 'avx', 'free-pages', 'offload', 'notifiers', 'drill', 'uefi', 'takeover'],
  },
  // Only its best tier differs. It has time left for `bios` and `vendors`, which need one system.
  'no-userfaultfd': {
    suite: 'trixie',
    hasUserfaultfd: false,
    rootTiers: ['log', 'hash', 'shadow'],
    userTier: 'log',
    parts: ['start', 'drill', 'bios', 'takeover', 'vendors'],
  },
} as const satisfies Readonly<Record<string, System>>

export type SystemName = keyof typeof SYSTEMS

/**
 * What can be tried on a system:
 * - `start`: as root a guest boots under KVM, with the right tiers and count of faults
 * - `avx`: a guest has the instructions that it is given, and keeps its AVX registers in a move
 * - `free-pages`: memory stays equal while a guest returns free pages, with each tier
 * - `offload`: the kernel splits the TCP segments that a virtual IP has joined
 * - `notifiers`: the calls to KVM in one checkpoint, and saved states of earlier releases
 * - `scans`: the cost of a scan for each tier
 * - `drill`: `mycelium drill memory`, which also compares the memory after a state is loaded
 * - `uefi`, `bios`: a system with its own loader is taken over, and by UEFI keeps KVM's clock
 * - `takeover`: the daemons of root and of a user take a guest over and move it, under load
 * - `vendors`: a guest with `--survive disk` fails over to a daemon on another vendor's CPU
 */
export const PARTS = [
  'start',
  'avx',
  'free-pages',
  'offload',
  'notifiers',
  'scans',
  'drill',
  'uefi',
  'bios',
  'takeover',
  'vendors',
] as const
export type Part = (typeof PARTS)[number]

/** The vendors of the machine's CPUs, in order. It has the second only for the part `vendors`. */
export const VENDORS = ['AuthenticAMD', 'HygonGenuine'] as const

/** The file in the nested machine that says what it is to do. */
export interface Plan {
  readonly system: SystemName
  readonly parts: readonly Part[]
}

/** The line that the nested machine prints when it has completed its plan. */
export const END_LINE = '# the plan is done'
