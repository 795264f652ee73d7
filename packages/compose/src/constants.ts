/** The values that schemas and command lines need. Every command loads them, without any logic. */

/** The conditions of a service, worst first. `done` means that it exited successfully by itself. */
export const CONDITIONS = [
  'failed',
  'restarting',
  'unhealthy',
  'paused',
  'waiting',
  'starting',
  'running',
  'healthy',
  'stopped',
  'done',
] as const

export const PROJECT_STATES = [
  'running',
  'degraded',
  'starting',
  'stopped',
  'lost',
  'unfinished',
] as const

export const RESTART_REASONS = ['out-of-memory', 'exited', 'unknown'] as const

/** The steps of an update, and how it can end. */
export const STEPS = [
  'snapshot',
  'apply',
  'judge',
  'return',
  'judge-return',
  'roll-back',
  'judge-rollback',
  'report',
] as const

export const OUTCOMES = [
  'updated',
  'not-started',
  'refused',
  'returned',
  'rolled-back',
  'stuck',
  'replaced',
] as const

/** The options of an SMB volume that reach the mount. */
export const KEPT_OPTION: RegExp =
  /^(?:(?:uid|gid|file_mode|dir_mode)=\d{1,10}|nobrl|mfsymlinks|noserverino|seal)$/

/** The paths of the serial devices that a project may use. */
export const SERIAL_PATH: RegExp =
  /^\/dev\/(?:tty(?:USB|ACM|AMA|S)\d+|serial\d|pts\/\d+|serial\/by-(?:id|path)\/\w[\w.:+@=#-]*)$/

/** The maximum size of a reader's response, which the daemon parses. Large projects have 200 kB. */
export const RESPONSE_BYTES_MAX = 2_097_152

/** The days of a window for updates, in the order of `Date.getDay`. */
export const DAYS = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'] as const
/** What an update can renew. */
export const UPDATED_PARTS = ['images', 'system'] as const

/**
 * How long the daemon may send no heartbeat during a deploy, or while its log is read. Both wait
 * for a guest whose boot can starve the daemon, and giving up would abort a deploy.
 */
export const DEPLOY_SILENCE_MS_MAX = 120_000
