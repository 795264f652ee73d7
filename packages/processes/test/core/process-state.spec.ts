import { hash } from 'node:crypto'
import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { BACKLOG_BYTES_MAX, CONNECTIONS_MAX } from '../../src/constants.ts'
import type { Command } from '../../src/core/log-entry.ts'
import { ProcessState } from '../../src/core/process-state.ts'
import {
  decodeImage,
  decodeState,
  encodeEntry,
  encodeImage,
  encodeState,
} from '../../src/core/stored-format.ts'

function create() {
  const state = new ProcessState()
  const apply = (command: Command, from = 'a') =>
    state.apply({ atMs: 7, from: from as NodeId, command })
  return { state, apply, votes: state.header.votes }
}
const open = (nonce: number) => ({ type: 'open', nonce, kind: 'connection' }) as const
const input = (offset: number, bytes: Uint8Array) =>
  ({ type: 'input', session: 3, offset, bytes, isEnded: false, delivered: [1] }) as const
const captured = (position: number, blob: string, run = 1) =>
  ({ type: 'captured', run, position, blob, sizeBytes: 1 }) as const
const exited = (code: number) =>
  ({ type: 'exited', run: 1, position: 0, code, trap: undefined }) as const

it('takes connections up to the limit', () => {
  const { apply } = create()
  for (let nonce = 0; nonce < CONNECTIONS_MAX; nonce++)
    expect(apply(open(nonce))).toMatchObject({ nonce })
  expect(apply(open(CONNECTIONS_MAX))).toBe('full')
})

it("ignores input for another node's session", () => {
  const { apply, state } = create()
  apply(open(1))
  apply(input(0, Uint8Array.of(1)), 'b')
  expect(state.inputsFrom(1)).toEqual([])
})

it('takes no input beyond the backlog until two nodes have stored a snapshot', () => {
  const { apply, state } = create()
  apply(open(1))
  apply(input(0, new Uint8Array(BACKLOG_BYTES_MAX)))
  apply({ type: 'snapshot' })
  const more = input(BACKLOG_BYTES_MAX, Uint8Array.of(1))
  for (const run of [1, 2]) apply(captured(state.end, 'x', run))
  expect(apply(more)).toMatchObject({ acceptedBytes: BACKLOG_BYTES_MAX })
  apply(captured(state.end, 'x'), 'b')
  expect(state.backlogBytes).toBe(0)
  expect(apply(more)).toMatchObject({ acceptedBytes: BACKLOG_BYTES_MAX + 1 })
})

it.each(['abc', 'acb', 'cab'])(
  'outvotes a wrong snapshot and a wrong exit in the order %s',
  (order) => {
    const [running, exiting] = [create(), create()]
    running.apply({ type: 'snapshot' })
    for (const node of order) {
      running.apply(captured(1, node === 'c' ? 'wrong' : 'right'), node)
      exiting.apply(exited(node === 'c' ? 134 : 0), node)
    }
    expect(running.votes).toMatchObject({
      checkpoint: { blob: 'right' },
      outvoted: [{ node: 'c' }],
    })
    expect(exiting.votes).toMatchObject({ exit: { code: 0 }, outvoted: [{ node: 'c' }] })
  },
)

it('does not let a leader with an old definition discard the output of a pipe', () => {
  const { apply, state } = create()
  apply({ type: 'configure', generation: 5, isPiped: true })
  apply({ type: 'configure', generation: 4, isPiped: false })
  apply({ type: 'discard', stream: 1, offset: 9 })
  expect(state.deliveredOf(1)).toBe(0)
})

it('keeps format 1 of entries, states and images', () => {
  const { apply, state } = create()
  const one = Uint8Array.of(1)
  const commands: Command[] = [
    { type: 'configure', generation: 5, isPiped: true },
    open(1),
    open(2),
    input(0, one),
    { type: 'close', session: 4, delivered: [] },
    { type: 'piped', writer: 'w', offset: 4, bytes: one, isEnded: true },
    { type: 'discard', stream: 2, offset: 9 },
    { type: 'time' },
    { type: 'snapshot' },
    captured(10, 'x'),
    exited(3),
    { type: 'dissent', node: 'c' as NodeId, run: 2 },
  ]
  for (const command of commands) apply(command)
  const stored = Buffer.concat([...encodeState(state)])
  const read = decodeState(stored)
  expect([read.header, read.inputsFrom(0)]).toEqual([state.header, state.inputsFrom(0)])
  const image = {
    module: one,
    files: [{ path: '/d' }, { path: '/f', bytes: one }],
    args: ['p'],
    env: ['A=ä'],
    seed: new Uint8Array(32),
  }
  expect(decodeImage(encodeImage(image))).toEqual(image)
  const entries = commands.map((command) => encodeEntry({ atMs: 7, from: 'a' as NodeId, command }))
  expect(
    hash('sha256', Buffer.concat([...entries, stored, encodeImage(image)])),
  ).toMatchInlineSnapshot(`"bf9f0adcd6cedd4bebae4406b64aec10b983a30a91db84a667bad3bb4f23350e"`)
})
