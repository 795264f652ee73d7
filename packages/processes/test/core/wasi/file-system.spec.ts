import { expect, it } from 'vitest'
import { type CallName, DIRECTORY_RIGHTS, FD_FLAG, RIGHT } from '../../../src/core/wasi/abi.ts'
import { DESCRIPTORS_MAX, ENTRIES_MAX, ENTRY_BYTES } from '../../../src/core/wasi/limits.ts'
import { BUFFER, Guest, MEMORY_BYTES, RESULT, ROOT } from './guest.ts'

const files = [{ path: '/d/f', bytes: Buffer.from('hello') }, { path: '/d/sub' }]
const [CREATE, DIRECTORY, EXCLUSIVE, TRUNCATE] = [1, 2, 4, 8]
const FILE = 5

type Call = [CallName, ...(string | number)[]]
const open = (path: string, how = 0, lookup = 1): Call => [
  'path_open',
  ROOT,
  lookup,
  path,
  how,
  0,
  0,
  0,
  RESULT,
]

it('reads, writes, seeks, appends and truncates, and fills gaps with zeros', () => {
  const guest = new Guest({ files })
  const fd = guest.open('d/sub/.././/f')
  expect([guest.read(fd, 2), guest.write(fd, 'L'), guest.must('fd_tell', fd, RESULT)]).toEqual([
    'he',
    1,
    3,
  ])
  guest.must('fd_filestat_set_size', fd, 4)
  guest.must('fd_pwrite', fd, ...guest.vector('!'), 5, RESULT)
  guest.must('fd_allocate', fd, 2, 5)
  guest.write(guest.open('d/f', { flags: FD_FLAG.append }), 'end')
  guest.must('fd_sync', fd)
  expect(guest.text(guest.must('fd_pread', fd, ...guest.vector(99), 1, RESULT))).toBe('eLl\0!\0end')
  expect([guest.must('fd_seek', fd, -2, 2, RESULT), guest.read(fd), guest.read(fd)]).toEqual([
    8,
    'nd',
    '',
  ])
  expect(guest.read(guest.open('d/f', { how: TRUNCATE }))).toBe('')
})

it.each<[string, ...Call]>([
  ['noent', ...open('missing')],
  ['noent', ...open('')],
  ['noent', ...open('new/', CREATE)],
  ['perm', ...open('/d')],
  ['perm', ...open('d/../..')],
  ['perm', ...open('up')],
  ['notdir', ...open('d/f/')],
  ['notdir', ...open('d/f/x')],
  ['notdir', ...open('d/f', DIRECTORY)],
  ['exist', ...open('loop', CREATE | EXCLUSIVE)],
  ['isdir', ...open('d', TRUNCATE)],
  ['loop', ...open('loop')],
  ['loop', ...open('up', 0, 0)],
  ['inval', ...open('a\0')],
  ['fault', 'path_open', ROOT, 0, 'new', CREATE, 0, 0, 0, MEMORY_BYTES - 3],
  ['exist', 'path_create_directory', ROOT, 'd'],
  ['notdir', 'path_create_directory', FILE, 'x'],
  ['notempty', 'path_remove_directory', ROOT, 'd'],
  ['inval', 'path_remove_directory', ROOT, 'tmp/.'],
  ['isdir', 'path_unlink_file', ROOT, 'tmp'],
  ['perm', 'path_link', ROOT, 0, 'd', ROOT, 'e'],
  ['inval', 'path_rename', ROOT, 'd', ROOT, 'd/sub/d'],
  ['notempty', 'path_rename', ROOT, 'tmp', ROOT, 'd'],
  ['isdir', 'path_rename', ROOT, 'd/f', ROOT, 'tmp'],
  ['notdir', 'path_rename', ROOT, 'tmp', ROOT, 'd/f'],
  ['success', 'path_rename', ROOT, 'd', ROOT, 'd'],
  ['perm', 'path_symlink', '/d', ROOT, 'e'],
  ['inval', 'path_readlink', ROOT, 'd', BUFFER, 9, RESULT],
  ['inval', 'fd_seek', FILE, -1, 0, RESULT],
  ['spipe', 'fd_seek', 1, 0, 0, RESULT],
  ['isdir', 'fd_tell', ROOT, RESULT],
  ['inval', 'fd_advise', FILE, 0, 0, 6],
  ['inval', 'fd_filestat_set_times', FILE, 1, 1, 13],
  ['nospc', 'fd_allocate', FILE, 2 ** 40, 1],
  ['badf', 'fd_renumber', FILE, 99],
])('answers %s and changes nothing for %s(%j, %j, %j)', (errno, ...call) => {
  const guest = new Guest({ files })
  guest.open('d/f')
  guest.must('path_symlink', 'loop', ROOT, 'loop')
  guest.must('path_symlink', '..', ROOT, 'up')
  const before = structuredClone(guest.host.state)
  expect(guest.call(...call)).toBe(errno)
  expect(structuredClone(guest.host.state)).toEqual(before)
})

it('follows links through renames, and keeps the times of a file', () => {
  const guest = new Guest({ files })
  guest.must('path_link', ROOT, 0, 'd/f', ROOT, 'hard')
  guest.must('path_symlink', '../f', ROOT, 'd/sub/soft')
  guest.must('path_rename', ROOT, 'd', ROOT, 'tmp')
  expect(guest.text(guest.must('path_readlink', ROOT, 'tmp/sub/soft', BUFFER, 9, RESULT))).toBe(
    '../f',
  )
  guest.apply({ type: 'time' }, 2000)
  guest.write(guest.open('hard'), 'longer')
  guest.apply({ type: 'time' }, 3000)
  guest.must('path_filestat_set_times', ROOT, 0, 'hard', 77, 0, 1)
  guest.must('path_filestat_get', ROOT, 1, 'tmp/sub/soft', RESULT)
  expect([16, 24, 32, 40, 48, 56].map((at) => guest.memory.readUInt32LE(at))).toEqual([
    4, 2, 6, 77, 2e9, 3e9,
  ])
})

it('lists each entry once while entries are removed', () => {
  const guest = new Guest({ files: [...'abc'].map((name) => ({ path: `/tmp/${name}` })) })
  const fd = guest.open('tmp', { rights: DIRECTORY_RIGHTS })
  const names: string[] = []
  for (let cookie = 0; guest.must('fd_readdir', fd, BUFFER - 24, 30, cookie, RESULT) > 0;) {
    const name = guest.text(guest.memory.readUInt32LE(BUFFER - 8))
    cookie = guest.memory.readUInt32LE(BUFFER - 24)
    if (names.push(name) > 2) guest.must('path_remove_directory', fd, name)
  }
  expect(names).toEqual(['.', '..', 'a', 'b', 'c'])
  guest.must('path_remove_directory', ROOT, 'tmp')
  expect(guest.call('path_create_directory', fd, 'late')).toBe('noent')
})

it('lets rights only shrink', () => {
  const guest = new Guest({ files })
  guest.must('fd_fdstat_set_rights', ROOT, RIGHT.open, RIGHT.read)
  const fd = guest.open('d/f')
  expect([guest.read(fd), guest.write(fd, 'x')]).toEqual(['hello', 'notcapable'])
  expect(guest.call('fd_fdstat_set_rights', fd, RIGHT.write, 0)).toBe('notcapable')
  expect(guest.call('fd_fdstat_set_rights', ROOT, 0, RIGHT.write)).toBe('notcapable')
  expect(guest.call(...open('d/f', TRUNCATE))).toBe('notcapable')
})

it('charges a file against the memory limit until it is unlinked and closed', () => {
  const guest = new Guest({ memoryBytesMax: MEMORY_BYTES + 2 * ENTRY_BYTES + 1000 })
  const fd = guest.open('f', { how: CREATE })
  expect([guest.write(fd, 1000), guest.write(fd, 1), guest.call(...open('g', CREATE))]).toEqual([
    1000,
    'nospc',
    'nospc',
  ])
  guest.must('path_unlink_file', ROOT, 'f')
  expect(guest.host.fileBytes).toBe(ENTRY_BYTES + 1000)
  guest.must('fd_renumber', 1, fd)
  expect([guest.host.fileBytes, guest.write(1, 1), guest.write(fd, 1)]).toEqual([
    ENTRY_BYTES,
    'badf',
    1,
  ])
})

it('bounds names, paths, descriptors and entries', () => {
  const guest = new Guest({
    files: Array.from({ length: ENTRIES_MAX - 2 }, (_, index) => ({ path: `/${index}` })),
  })
  const create = (name: string): string => guest.call('path_create_directory', ROOT, name)
  expect(['é'.repeat(128), 'e'.repeat(255), 'more'].map(create)).toEqual([
    'nametoolong',
    'success',
    'nospc',
  ])
  expect([4096, 4097].map((size) => create('.'.padEnd(size, '/')))).toEqual([
    'exist',
    'nametoolong',
  ])
  for (let fd = FILE; fd < DESCRIPTORS_MAX; fd++) guest.must(...open('tmp'))
  expect(guest.call(...open('tmp'))).toBe('mfile')
  guest.memory[BUFFER] = 0xff
  expect(guest.call('path_unlink_file', ROOT, BUFFER, 1)).toBe('ilseq')
})
