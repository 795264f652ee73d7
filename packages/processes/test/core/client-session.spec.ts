import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { ClientSession, DISSENTS_MAX } from '../../src/core/client-session.ts'
import type { SessionView } from '../../src/core/messages.ts'

const [A, B, C] = ['a', 'b', 'c'] as [NodeId, NodeId, NodeId]

function viewWith(text: string, run = 1): SessionView {
  const output = { stream: 1, offset: 0, bytes: Buffer.from(text), isEnded: false, delivered: 0 }
  return {
    ...{ type: 'view', nonce: 1, session: 1, run, leaderTerm: 0, accepted: 0, inputLimit: 0 },
    ...{ isInputClosed: false, isIdle: false, outputs: [output], exit: undefined },
  }
}

/** Returns a session in which C was just outvoted, and the nodes that it has reported to A. */
function outvote() {
  const reported: NodeId[] = []
  const session = new ClientSession(
    {
      replicas: () => [A, B, C],
      send: (to, message) => {
        if (to !== A || message.type !== 'propose') return
        if (message.command.type === 'dissent') reported.push(message.command.node)
      },
    },
    { output: () => {}, changed: () => {}, ended: () => {} },
    { nonce: 1, kind: 'connection' },
  )
  for (const node of [A, B, C]) session.receive(node, viewWith(node === C ? 'wrong' : 'right'))
  const wait = (): void => {
    for (let tick = 0; tick < 1_000; tick++) session.tick()
  }
  return { session, reported, wait }
}

it('repeats the report of an outvoted replica a limited number of times', () => {
  const { reported, wait } = outvote()
  expect(reported).toEqual([C])
  wait()
  expect(reported).toEqual(Array.from({ length: DISSENTS_MAX }, () => C))
})

it('does not report a replica again once it has restarted', () => {
  const { session, reported, wait } = outvote()
  session.receive(C, viewWith('right', 2))
  wait()
  expect(reported).toEqual([C])
})

it('returns only the code and the trap of an exit', () => {
  const { session } = outvote()
  const exit = { code: 3, trap: undefined, position: 6 }
  session.receive(A, { ...viewWith('right'), exit })
  expect(session.exit).toEqual({ code: 3 })
})
