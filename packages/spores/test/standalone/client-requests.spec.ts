import { createSystemClock } from '@mycelium/interface/system'
import { expect, it } from 'vitest'
import type { PrimaryAnswer } from '../../src/index.ts'
import { CLIENT_SESSIONS_A_MINUTE_MAX } from '../../src/standalone/client-limits.ts'
import { ClientRequests } from '../../src/standalone/client-requests.ts'
import { decodeAnswers, encodeRequests } from '../../src/wire.ts'

it.for(['not-leader', 'busy'] as const)('does not count sessions refused as %s', async (code) => {
  let answer: PrimaryAnswer = { type: 'failed', why: { code } }
  const requests = new ClientRequests({
    clock: createSystemClock(),
    serve: (asked) => Promise.resolve(asked.map(() => answer)),
    isBehind: () => false,
    getsChanges: () => true,
    polls: { count: 0 },
  })
  const message = encodeRequests([{ type: 'open-session' }])
  const open = async () => decodeAnswers(await requests.answer(message, AbortSignal.any([])))
  for (let count = 0; count < CLIENT_SESSIONS_A_MINUTE_MAX; count++) await open()
  answer = { type: 'session', session: 1 }
  expect(await open()).toEqual([answer])
})
