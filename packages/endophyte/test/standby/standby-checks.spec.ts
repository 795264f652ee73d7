import type { BulkChannelProvider, NodeId } from '@mycelium/interface'
import { createMemoryChannelPair } from '@mycelium/interface/testing'
import { expect, it, onTestFinished } from 'vitest'
import { serveChecks, StandbyChecks } from '../../src/standby/standby-checks.ts'

const PEER = 'b' as NodeId

it('opens another channel if one has ended before the opener got it', async () => {
  const ending = new AbortController()
  onTestFinished(() => ending.abort())
  const [ended, working] = [createMemoryChannelPair(), createMemoryChannelPair()]
  ended.opener.abort(new Error('the standby has ended'))
  const opened = [ended.opener, working.opener]
  const channels: BulkChannelProvider = {
    open: async () => opened.shift() ?? expect.unreachable(),
    accept: async function* () {
      yield working.acceptor
    },
  }
  const deps = { channels, signal: ending.signal }
  void serveChecks(deps, 'vm', async () => {})
  const checks = new StandbyChecks(deps, 'vm')
  expect([await checks.check(PEER), await checks.check(PEER)]).toEqual(['failed', 'passed'])
})
