// The exit codes are the same for every `mycelium` command.

/** The command succeeded. */
export const EXIT_OK = 0
/** The command was attempted and failed. */
export const EXIT_FAILED = 1
/**
 * The command line, a file that it names or the configuration is invalid. Nothing was attempted.
 */
export const EXIT_USAGE = 2
/**
 * The machine lacks something, the node is not ready or not running, or a peer is unreachable. A
 * later retry may succeed.
 */
export const EXIT_NOT_READY = 3
/** Someone else holds or has changed the requested resource. */
export const EXIT_CONFLICT = 4
/** What shells add to the number of the signal that killed a program. */
export const EXIT_SIGNAL_BASE = 128

/** The error has no code of its own. */
export const CODE_OF_UNCODED = 'ERR_NODE_FAILED'

/**
 * How often a process checks that its parent is alive. A dying parent sends no signal, so this
 * bounds how long an orphan lives. A shorter interval costs wake-ups; a longer one leaves a guest
 * running unsupervised.
 */
export const PARENT_POLL_MS = 250

/** The advice for each kind of disk failure. */
export const OF_DISKS = {
  full: 'make room on the disk',
  'read-only': 'mount the disk for writing (dmesg tells whether errors have made it read-only)',
  broken: 'check the disk (dmesg tells what fails)',
} as const
