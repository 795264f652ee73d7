import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import type { PrimaryAnswer } from '../../../src/core/protocol/model.ts'
import type { MembersPort } from '../../../src/core/server/server-ports.ts'
import { PrimaryServer } from '../../../src/core/server/primary-server.ts'
import { PrimaryState } from '../../../src/core/state/primary-state.ts'
import { ALL, Kit, put, transact } from '../state/state-kit.ts'

const HISTORY = { revisionsMax: 3, bytesMax: 1_000 }

it('a member restarts from a compacted state, and reports compaction to waiting polls', () => {
  const before = new Kit({ history: HISTORY })
  for (let count = 0; count < 10; count++) before.do(transact(put('a')))
  const state = new PrimaryState({ history: HISTORY })
  const answers: PrimaryAnswer[] = []
  const policy = { refusal: () => undefined, membersRefusal: () => undefined }
  const members = {} as MembersPort // never called
  const server = new PrimaryServer(
    { state, policy, members },
    {
      propose: () => {},
      confirm: () => {},
      inCharge: () => {},
      reply: () => {},
      answer: (_, all) => void answers.push(...all),
    },
  )
  const poll = (key: number, from: bigint): void =>
    server.request(
      key,
      'n' as NodeId,
      [{ request: { type: 'poll', range: ALL, from, waitMs: 99 } }],
      0,
    )
  poll(1, 2n)
  // The driver restores the state machine before anything is applied, without notifying the server.
  state.restore(Buffer.concat([...before.state.capture()]))
  server.applied(1, { type: 'done' }, 0)
  server.flush()
  expect(answers).toEqual([{ type: 'failed', why: { code: 'compacted', compactRevision: 8n } }])
  poll(2, 10n)
  expect(answers[1]).toMatchObject({ type: 'changes', batches: [{ revision: 10n }], next: 11n })
})
