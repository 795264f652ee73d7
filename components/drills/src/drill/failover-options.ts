/** The kinds of failure that can hit a VM's machines, with their descriptions. */
export const DEATHS = {
  host: 'SIGKILL to the host process and QEMU',
  node: 'SIGKILL to the daemon, the host process and QEMU',
  plug: 'it loses power: its links are cut, and everything on it is killed',
  freeze: 'everything on it is paused for longer than its lease',
  daemon: 'SIGKILL to the daemon alone, without which the VM runs on',
  move: 'the VM is migrated away, as before maintenance',
  failover: 'vm failover kills its host process',
  cut: 'all its links are cut silently',
  mute: 'it still receives, but all that it sends is dropped',
  machine: 'everything on it is killed, and its kernel ends the connections',
  backup: 'SIGKILL to the host process and QEMU of a standby, in the middle of its work',
  loss: 'the machine of a standby loses power, and stays off until another has replaced it',
  both: 'SIGKILL to the host processes and QEMUs of the VM and of one of its standbys',
  switch: 'all links of all machines are cut for 30 s',
  voters: 'SIGKILL to the daemons of all its hosts, which leaves no majority for 60 s',
} as const

export type Death = keyof typeof DEATHS

/** The duration of each failure that hits the whole network. They run only on request. */
export const OUTAGES_MS: Readonly<Partial<Record<Death, number>>> = {
  switch: 30_000,
  voters: 60_000,
}

/** The failures of one machine or process that one standby is enough to tolerate. */
export const DEATHS_OF_PAIR: readonly Death[] = (Object.keys(DEATHS) as Death[]).filter(
  (death) => death !== 'both' && !(death in OUTAGES_MS),
)

/** The failures that may be injected into a network that is in use. */
export const DEATHS_OF_RUNNING: readonly Death[] = ['failover', 'move']

/**
 * The failures that remove a voter. A partitioned machine would still see the witness directory.
 */
export const DEATHS_OF_TWO: readonly Death[] = ['plug', 'freeze', 'node', 'machine']

/** The failures for the active host of a VM with `--survive disk`. */
export const DEATHS_OF_DISK: readonly Death[] = [
  'plug',
  'cut',
  'freeze',
  'daemon',
  'host',
  'node',
  'mute',
  'move',
  'failover',
  'machine',
]

/** The memory of the drill's VM, which is enough for Redis and its system. */
export const MEMORY_MIB = 256
export const REDIS_PORT = 6_379
/** This allows for downloading the guest's packages, and for a boot under emulation. */
export const PROTECTED_MS_MAX = 600_000
export const BOOT_MS_MAX = 300_000
export const TAKEOVER_MS_MAX = 60_000

export interface FailoverInit {
  /** The number of failures to inject. */
  readonly kills: number
  /** The kinds of failure, used in rotation. */
  readonly deaths: readonly Death[]
  /** The seconds of load before each failure. */
  readonly seconds: number
  /** The number of standbys. */
  readonly backups: number
  /** The TTL of the VM's lease in milliseconds. If absent, the default applies. */
  readonly ttl?: number
  /** The one-way delay between machines in milliseconds, or 0 for none. */
  readonly delay: number
  /** Each machine's bandwidth in Mbit/s. It applies only with a delay or loss. */
  readonly mbit: number
  /** The percentage of packets between machines that are lost. @default 0 */
  readonly loss?: number
  /** The directories of other QEMUs. The hosts use these and the one on $PATH in rotation. */
  readonly qemu: readonly string[]
  /** Use two voters and a witness, and fail either voter. The gateway is a light node. */
  readonly two?: boolean
  /** The factor by which time limits are multiplied. */
  readonly slack: number
}
