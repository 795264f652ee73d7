import { beforeEach, expect, it } from 'vitest'
import { WINDOW_BYTES } from '../../src/constants.ts'
import { prepareModule } from '../../src/program/prepare-module.ts'
import { sampleModule } from '../../src/program/samples.ts'
import { assemble, noBinaryen, program } from './kit/modules.ts'
import { data, delivered, event, initOf, run, SNAPSHOT, written } from './kit/run.ts'

const PAGE = 65_536
const GROW_ALL = `(loop $more (br_if $more (i32.ne (memory.grow #1) #-1)))
  (call $proc_exit (memory.size))`

beforeEach(({ skip }) => skip(noBinaryen !== undefined, noBinaryen))

it.each([
  ['unreachable instruction', '(unreachable)'],
  ['memory access out of bounds', '(i32.store #-8 #1)'],
  ['division by zero', '(i32.store #0 (i32.rem_u #1 (i32.load #0)))'],
  ['integer overflow', '(i32.store #0 (i32.trunc_f32_s (f32.div (f32.const 1) (f32.load #0))))'],
  ['invalid indirect call or table access', '(call_indirect (i32.load #0))'],
])('ends the streams and exits with 134 after the trap "%s"', async (trap, body) => {
  expect(run(initOf(await program(body, '(memory 1) (table 1 funcref)'))).outputs).toEqual([
    { type: 'closed', stream: 0 },
    { type: 'end', stream: 1, offset: 0 },
    { type: 'end', stream: 2, offset: 0 },
    { type: 'exit', code: 134, trap },
  ])
})

it('gives a computed NaN the canonical bits', async () => {
  const module = await program(
    '(call $proc_exit (i32.reinterpret_f32 (f32.div (f32.load #0) (f32.load #4))))',
  )
  expect(run(initOf(module)).outputs.at(-1)).toMatchObject({ code: 0x7fc0_0000 })
})

it('lets the memory grow to what the files leave, or to its declared maximum', async () => {
  const module = await program(
    `
    (drop (call $path_open #3 #0 #0 #1 #1 (i64.const -1) (i64.const 0) #0 #8))
    (drop (call $fd_filestat_set_size #4 (i64.const ${3 * PAGE - 1024})))
    (drop (memory.grow #-1)) ${GROW_ALL}`,
    '(memory 1 100) (data #0 "f")',
  )
  const exits = [10 * PAGE - 1, 10 * PAGE, 80 * PAGE, 200 * PAGE].map((memoryBytesMax) =>
    run(initOf(module, { memoryBytesMax })).outputs.at(-1),
  )
  expect(exits).toMatchObject([{ code: 6 }, { code: 7 }, { code: 77 }, { code: 100 }])
})

it('fails without an output if the program cannot start', async () => {
  const module = await program('')
  const bytes = new Uint8Array(PAGE)
  expect(
    [
      { memoryBytesMax: PAGE - 1 },
      { memoryBytesMax: 2 * PAGE, files: [{ path: '/big', bytes }] },
      { files: [{ path: '/tmp', bytes }] },
      { module: await sampleModule('cat') },
      { snapshot: bytes },
    ].map((init) => run(initOf(module, init))),
  ).toEqual(
    [
      'memory: it starts with more than 65535 bytes of memory',
      'memory: its files cannot be created: ENOSPC',
      'crash: its files cannot be created: EISDIR',
      'crash: the module is not prepared',
      'crash: this is not a snapshot',
    ].map((failure) => ({ failure, outputs: [], snapshots: [] })),
  )
})

it('bounds a module that only pretends to be prepared', async () => {
  const fields = `(import "mycelium_process_1" "memory" (memory 1))
    (global $pages (mut i32) #0) (export "page_count" (global $pages))
    (global $limit (mut i32) #0) (export "pages_max" (global $limit))
    (func (export "_start") ${GROW_ALL})`
  expect(run(initOf(await assemble(fields))).failure).toBe('memory: it has evaded its memory limit')
  expect(run(initOf(await assemble(`${fields} (table 1 funcref)`))).failure).toMatch(/not prepared/)
})

it('derives the random bytes from the seed, and never repeats them', async () => {
  const module = await program(`(drop (call $random_get #16 #3)) (drop (call $random_get #19 #3))
    (i32.store #0 #16) (i32.store #4 #6) (drop (call $fd_write #1 #0 #1 #8))`)
  const bytesOf = (fill: number): string =>
    written(run(initOf(module, { seed: new Uint8Array(32).fill(fill) })), 1).toString('hex')
  // These begin the blocks 0 and 1 of AES-256 with a key of zeros.
  expect(bytesOf(0)).toBe('dc95c0530f8a')
  expect(bytesOf(1)).not.toBe(bytesOf(0))
})

it('the counter serves other clients while one does not read, also after a restart', async () => {
  const init = initOf(await prepareModule(await sampleModule('counter')), { listens: true })
  const flooded = run(init, [
    ...[3, 4, 5].map((id) => event('connect', id)),
    data(4, 'a\nb'),
    data(3, '\n'.repeat(25_000)),
    data(5, '\n'),
    event('end', 4),
    SNAPSHOT,
  ])
  expect(written(flooded, 3)).toHaveLength(WINDOW_BYTES)
  expect(String(written(flooded, 4))).toBe('count 1\n')
  expect(String(written(flooded, 5))).toMatch(/^count 22\d{3}\n$/)
  expect(flooded.outputs.at(-1)).toEqual({ type: 'closed', stream: 4 })
  const from = { ...init, snapshot: flooded.snapshots[0] as Uint8Array }
  const drained = run(from, [delivered(3, WINDOW_BYTES), data(5, '\n')])
  expect(String(written(drained, 3)).match(/^count \d+$/gm)).toHaveLength(25_000)
  expect(String(written(drained, 5))).toMatch(/count 25003\n$/)
  expect(String(written(run(from, [event('reset', 3), data(5, '\n')]), 5))).toMatch(
    /^(count 22\d{3}\n){2}$/,
  )
})
