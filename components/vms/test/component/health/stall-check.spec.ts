import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import type { HostState } from '../../../src/host-protocol/host-wire.ts'
import { REPAIRED_SHOWN_MS } from '../../../src/component/health/recent-fault.ts'
import {
  HANDOVER_MS,
  StallCheck,
  type StalledVm,
} from '../../../src/component/health/stall-check.ts'

const ACTIVE: HostState = { role: 'active', text: 'runs it' }
const HUNG: HostState = { ...ACTIVE, isDiskHung: true }

function create(vm: Partial<StalledVm> = {}, isDataDiskHung = false) {
  const clock = createVirtualClock()
  const check = new StallCheck({ clock, isDataDiskHung: () => isDataDiskHung })
  const messages = (state: HostState | undefined): string[] => {
    check.follow({ name: 'db', ...vm }, state)
    return check.faults.map(({ message }) => message)
  }
  return { clock, messages }
}

it('says why a standby is out, for as long as it is', () => {
  const { messages } = create()
  expect(messages({ ...ACTIVE, excluded: { b: 'it made no progress' } })).toEqual([
    'b was dropped as a standby of VM db: it made no progress',
  ])
  expect(messages({ ...ACTIVE, excluded: {} })).toEqual([])
})

it('follows a hung disk through the handover, and shows it for a while afterwards', async () => {
  const { clock, messages } = create()
  expect(messages(HUNG)).toEqual([])
  expect(messages({ ...HUNG, role: 'ended' }).join()).toMatch(/hangs, so it was handed to a/)
  expect(messages(undefined)).toEqual(['the disk of VM db hung, and it was handed to a standby'])
  await clock.advance(REPAIRED_SHOWN_MS)
  expect(messages(undefined)).toEqual([])
})

it('says that a guest stays only when no standby has taken over in time', async () => {
  const { clock, messages } = create()
  messages(HUNG)
  await clock.advance(HANDOVER_MS - 1)
  expect(messages(HUNG)).toEqual([])
  await clock.advance(1)
  expect(messages(HUNG).join()).toMatch(/stays here, because no standby with a working disk/)
})

it('says that a guest stays because a move would lose data', () => {
  const bestEffort = create({ pacing: { outputCommit: 'best-effort' } })
  expect(bestEffort.messages(HUNG).join()).toMatch(/stays here, because .* --best-effort/)
  const restart = create({ survive: 'restart' }, true)
  expect(restart.messages({ ...ACTIVE, role: 'backup' })).toEqual([])
  expect(restart.messages(ACTIVE).join()).toMatch(/stays here, because .* --survive restart/)
  expect(create({ survive: 'disk' }, true).messages(ACTIVE)).toEqual([])
})
