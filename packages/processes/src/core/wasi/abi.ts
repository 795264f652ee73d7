/** The numbers and signatures of WASI preview 1. */

export const WASI_MODULE = 'wasi_snapshot_preview1'

/** The parameters of each call: `i` is an i32 and `I` an i64. All but `proc_exit` return an i32. */
export const PARAMETERS = {
  args_get: 'ii',
  args_sizes_get: 'ii',
  clock_res_get: 'ii',
  clock_time_get: 'iIi',
  environ_get: 'ii',
  environ_sizes_get: 'ii',
  fd_advise: 'iIIi',
  fd_allocate: 'iII',
  fd_close: 'i',
  fd_datasync: 'i',
  fd_fdstat_get: 'ii',
  fd_fdstat_set_flags: 'ii',
  fd_fdstat_set_rights: 'iII',
  fd_filestat_get: 'ii',
  fd_filestat_set_size: 'iI',
  fd_filestat_set_times: 'iIIi',
  fd_pread: 'iiiIi',
  fd_prestat_dir_name: 'iii',
  fd_prestat_get: 'ii',
  fd_pwrite: 'iiiIi',
  fd_read: 'iiii',
  fd_readdir: 'iiiIi',
  fd_renumber: 'ii',
  fd_seek: 'iIii',
  fd_sync: 'i',
  fd_tell: 'ii',
  fd_write: 'iiii',
  path_create_directory: 'iii',
  path_filestat_get: 'iiiii',
  path_filestat_set_times: 'iiiiIIi',
  path_link: 'iiiiiii',
  path_open: 'iiiiiIIii',
  path_readlink: 'iiiiii',
  path_remove_directory: 'iii',
  path_rename: 'iiiiii',
  path_symlink: 'iiiii',
  path_unlink_file: 'iii',
  poll_oneoff: 'iiii',
  proc_exit: 'i',
  proc_raise: 'i',
  random_get: 'ii',
  sched_yield: '',
  sock_accept: 'iii',
  sock_recv: 'iiiiii',
  sock_send: 'iiiii',
  sock_shutdown: 'ii',
} as const

export type CallName = keyof typeof PARAMETERS

/** The calls that can wait for an input, and at which a snapshot can therefore be taken. */
export const BLOCKING_CALLS: readonly CallName[] = [
  'fd_read',
  'fd_write',
  'poll_oneoff',
  'sock_accept',
  'sock_recv',
  'sock_send',
]

type Arguments<Text> = Text extends `${infer First}${infer Rest}`
  ? [First extends 'I' ? bigint : number, ...Arguments<Rest>]
  : []

/**
 * The implementations of some calls. Their arguments are unsigned. A call succeeds by returning
 * nothing, and fails by returning an errno or by {@link fail}. It can also return {@link WAIT}.
 */
export type Calls<Name extends CallName> = {
  readonly [Key in Name]: (...args: Arguments<(typeof PARAMETERS)[Key]>) => number | void
}

/** The result of a call that must be repeated, with the same arguments, after the next input. */
export const WAIT = -1

export const ERRNO = {
  success: 0,
  again: 6,
  badf: 8,
  connreset: 15,
  exist: 20,
  fault: 21,
  ilseq: 25,
  inval: 28,
  isdir: 31,
  loop: 32,
  mfile: 33,
  nametoolong: 37,
  noent: 44,
  nospc: 51,
  notconn: 53,
  notdir: 54,
  notempty: 55,
  notsock: 57,
  notsup: 58,
  perm: 63,
  pipe: 64,
  spipe: 70,
  notcapable: 76,
} as const

export const FILE_TYPE = {
  unknown: 0,
  terminal: 2,
  directory: 3,
  file: 4,
  socket: 6,
  symlink: 7,
} as const

export const FD_FLAG = { append: 1, nonblock: 4, all: 31 } as const

export const RIGHT = {
  datasync: 0x1,
  read: 0x2,
  seek: 0x4,
  setFlags: 0x8,
  sync: 0x10,
  tell: 0x20,
  write: 0x40,
  advise: 0x80,
  allocate: 0x100,
  createDirectory: 0x200,
  createFile: 0x400,
  linkSource: 0x800,
  linkTarget: 0x1000,
  open: 0x2000,
  readdir: 0x4000,
  readlink: 0x8000,
  renameSource: 0x1_0000,
  renameTarget: 0x2_0000,
  pathStat: 0x4_0000,
  pathSetSize: 0x8_0000,
  pathSetTimes: 0x10_0000,
  stat: 0x20_0000,
  setSize: 0x40_0000,
  setTimes: 0x80_0000,
  symlink: 0x100_0000,
  removeDirectory: 0x200_0000,
  unlink: 0x400_0000,
  poll: 0x800_0000,
  shutdown: 0x1000_0000,
  accept: 0x2000_0000,
  all: 0x3fff_ffff,
} as const

const CONTENT_RIGHTS =
  RIGHT.read | RIGHT.write | RIGHT.seek | RIGHT.tell | RIGHT.allocate | RIGHT.setSize
/** The rights that apply to each kind of descriptor. */
export const STREAM_RIGHTS: number = RIGHT.setFlags | RIGHT.stat | RIGHT.poll
export const SOCKET_RIGHTS: number = STREAM_RIGHTS | RIGHT.read | RIGHT.write | RIGHT.shutdown
export const FILE_RIGHTS: number =
  CONTENT_RIGHTS | STREAM_RIGHTS | RIGHT.datasync | RIGHT.sync | RIGHT.advise | RIGHT.setTimes
export const DIRECTORY_RIGHTS: number =
  RIGHT.all & ~(CONTENT_RIGHTS | RIGHT.shutdown | RIGHT.accept)

/** The highest clock number. The clocks are real time, monotonic time, and two of CPU time. */
export const CLOCK_MAX = 3

/** The failure of a call, which the program receives as an errno. */
export class CallFailure extends Error {
  readonly errno: number

  constructor(name: keyof typeof ERRNO) {
    super(`E${name.toUpperCase()}`)
    this.errno = ERRNO[name]
  }
}

/** Ends the current call with an errno. */
export function fail(name: keyof typeof ERRNO): never {
  throw new CallFailure(name)
}

/** Returns the known rights among the bits of an argument. */
export function rightsOf(bits: bigint): number {
  return Number(bits & BigInt(RIGHT.all))
}
