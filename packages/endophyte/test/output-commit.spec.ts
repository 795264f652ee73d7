import type { NodeId } from '@mycelium/interface'
import type { HeldLease } from '@mycelium/lease'
import { createBoottimeClock } from '@mycelium/ram'
import { expect, test } from 'vitest'
import { encodeVmRecord } from '../src/core/vm-record.ts'
import { OutputCommit } from '../src/output-commit.ts'
import { StatusLines } from '../src/status-lines.ts'

test('a departed standby stays in the record until flushed data is durable locally', async () => {
  const settled = Promise.withResolvers<void>()
  const updated = Promise.withResolvers<void>()
  let updates = 0
  const lease: Partial<HeldLease> = {
    update: async () => {
      updates++
      updated.resolve()
    },
  }
  const shown: string[] = []
  const commit = new OutputCommit(
    {
      lease: lease as HeldLease,
      clock: createBoottimeClock(),
      unprotected: 'continue',
      lines: new StatusLines(() => {}),
      signal: new AbortController().signal,
      emit: (name, detail) => {
        if (name === 'output' && 'lines' in detail) shown.push(...detail.lines)
      },
      waiting: () => {},
      unsettled: () => settled.promise,
      blocked: () => {},
      stopped: () => {},
    },
    encodeVmRecord({ state: 'running', inSync: ['b' as NodeId] }),
  )
  commit.print(['committed'])
  commit.protect({ type: 'begin' })
  await new Promise((resolve) => setImmediate(resolve))
  expect([updates, shown]).toEqual([0, []])
  settled.resolve()
  await updated.promise
  await new Promise((resolve) => setImmediate(resolve))
  expect([updates, shown]).toEqual([1, ['committed']])
})
