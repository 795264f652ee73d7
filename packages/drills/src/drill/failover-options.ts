/** How a machine can lose the VM that it runs, and what people read. */
export const DEATHS = {
  host: 'SIGKILL to the host process and QEMU',
  node: 'SIGKILL to the daemon, the host process and QEMU',
  plug: 'it loses power: its links are cut, and everything on it is killed',
  freeze: 'everything on it stands still for longer than its lease',
  daemon: 'SIGKILL to the daemon alone, without which the VM runs on',
  move: 'it is asked to give the VM away, as before its maintenance',
  failover: 'vm failover kills its host process',
  cut: 'all its links are cut, and nobody is told',
  mute: 'it hears all others, and nobody hears it',
  machine: 'everything on it is killed, and its kernel ends the connections',
  backup: 'SIGKILL to the host process and QEMU of a backup, in the middle of its work',
  loss: 'the machine of a backup loses power, and stays off until another has replaced it',
  both: 'SIGKILL to the host processes and QEMUs of the VM and of one of its backups',
} as const

export type Death = keyof typeof DEATHS

/** What one backup is enough for. */
export const DEATHS_OF_PAIR: readonly Death[] = (Object.keys(DEATHS) as Death[]).filter(
  (death) => death !== 'both',
)

/** What can be asked of a network that others use too. */
export const DEATHS_OF_RUNNING: readonly Death[] = ['failover', 'move']

/** What takes a voter away. A machine that is only cut off still sees the drill's folder. */
export const DEATHS_OF_TWO: readonly Death[] = ['plug', 'freeze', 'node', 'machine']

/** What hits the machine that runs a VM whose disk survives. */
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

/** The VM of a drill: Redis and its system need no more. */
export const MEMORY_MIB = 256
export const REDIS_PORT = 6_379
/** Packages of the guest may have to be downloaded, and an emulated guest boots in a minute. */
export const PROTECTED_MS_MAX = 600_000
export const BOOT_MS_MAX = 300_000
export const TAKEOVER_MS_MAX = 60_000

export interface FailoverInit {
  /** How often the machine fails that runs the VM. */
  readonly kills: number
  /** One after the other, and from the beginning again. */
  readonly deaths: readonly Death[]
  /** Of work before each. */
  readonly seconds: number
  /** Machines that hold a copy. */
  readonly backups: number
  /** Of the VM's lease, in milliseconds. Absent: the usual one. */
  readonly ttl?: number
  /** From one machine to another, one way, in milliseconds; 0: as fast as it goes. */
  readonly delay: number
  /** What each can send where there is a delay, in Mbit/s. */
  readonly mbit: number
  /** Of QEMUs beside the one on $PATH: machines that may host the VM take them in turn. */
  readonly qemu: readonly string[]
  /** Two machines and a place vote, and either dies. The gateway keeps no state. */
  readonly two?: boolean
  /** By which deadlines are stretched. */
  readonly slack: number
}
