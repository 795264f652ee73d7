import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { shortOrLong } from '@mycelium/test-support/long-form'
import {
  BLOCKING_CALLS,
  type CallName,
  DIRECTORY_RIGHTS,
  PARAMETERS,
} from '../../../src/core/wasi/abi.ts'
import { ENTRY_BYTES } from '../../../src/core/wasi/limits.ts'
import { Guest, MEMORY_BYTES, RESULT, ROOT } from './guest.ts'

type Call = readonly [CallName, ...(string | number)[]]

const names = (Object.keys(PARAMETERS) as CallName[]).filter((name) => name !== 'proc_exit')
const number = fc.oneof(fc.nat(7), fc.constantFrom(-1, 64, 2 ** 31, MEMORY_BYTES - 1, MEMORY_BYTES))
const anyCall = fc
  .tuple(fc.constantFrom(...names), fc.array(number, { minLength: 9 }))
  .map(([name, args]): Call => [name, ...args.slice(0, PARAMETERS[name].length)])
const path = fc.constantFrom('a', 'b', 'a/', 'a/b', 'b/a', 'tmp', 'tmp/a', '.', 'a/..', '../a')
const fileCall = fc
  .tuple(path, path, fc.constantFrom(ROOT, ROOT, 5, 6))
  .chain(([one, other, fd]) =>
    fc.constantFrom<Call>(
      ['path_open', fd, 1, one, 1, -1, -1, 0, RESULT],
      ['path_open', fd, 1, one, 0, DIRECTORY_RIGHTS, -1, 0, RESULT],
      ['path_create_directory', fd, one],
      ['path_remove_directory', fd, one],
      ['path_unlink_file', fd, one],
      ['path_rename', ROOT, one, fd, other],
      ['path_link', ROOT, 0, one, fd, other],
      ['path_symlink', one, fd, other],
      ['fd_filestat_set_size', fd, 500 * one.length],
      ['fd_close', fd + 1],
    ),
  )

it('answers any calls with an errno, and charges exactly the files that exist', async () => {
  const calls = fc.array(fc.oneof(anyCall, fileCall), { minLength: 60 })
  const property = fc.property(calls, (list) => {
    const guest = new Guest({ memoryBytesMax: MEMORY_BYTES + 4000 })
    for (const call of list)
      if (guest.call(...call) === 'wait') expect(BLOCKING_CALLS).toContain(call[0])
    const inodes = [...guest.host.state.inodes.values()]
    const entries = inodes.flatMap((inode) => [...inode.entries.values()])
    const size = inodes.reduce(
      (sum, { content }) => sum + content.size,
      entries.length * ENTRY_BYTES,
    )
    expect(guest.host.fileBytes).toBe(size)
    expect(size).toBeLessThanOrEqual(4000)
    for (const { id, linkCount, openCount } of inodes.slice(1)) {
      expect(entries.filter((entry) => entry.id === id)).toHaveLength(linkCount)
      expect(linkCount + openCount).toBeGreaterThan(0)
    }
  })
  await fc.assert(property, { numRuns: shortOrLong(100, 5000) })
})
