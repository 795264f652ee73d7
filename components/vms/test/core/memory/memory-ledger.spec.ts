import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { type LedgerGuest, MemoryLedger } from '../../../src/core/memory/memory-ledger.ts'

const SELF = 'a' as NodeId
const BOOT = { epoch: '1', serial: 1, heldMebibytes: 0, holders: [SELF], wantedMebibytes: 0 }

const guestOf = (id: string, memoryFloorMebibytes = 256): LedgerGuest => ({
  ...{ id, memoryMebibytes: 1_024, memoryFloorMebibytes },
  ...{ role: 'active', isInherited: false },
})

function ledgerOf(guests: readonly LedgerGuest[], memoryMebibytes: number, used = 0): MemoryLedger {
  const ledger = new MemoryLedger(SELF)
  ledger.setGuests(guests)
  const availableMebibytes = memoryMebibytes - used
  ledger.measured({ memoryMebibytes, availableMebibytes, guests: new Map() })
  return ledger
}

it('grants the whole ceiling and the whole buffer while the machine has room', () => {
  expect(ledgerOf([guestOf('one')], 8_192).claim('one', BOOT)).toEqual({
    grantedMebibytes: 1_024,
    shareMebibytes: 1_024,
    burstMebibytes: 1_024,
  })
})

it('fits sixteen idle guests into 8 GiB, and divides one buffer among them', () => {
  const ids = Array.from({ length: 16 }, (_, index) => `${index}`)
  const ledger = ledgerOf(
    ids.map((id) => guestOf(id)),
    8_192,
  )
  const idle = { ...BOOT, heldMebibytes: 320, neededMebibytes: 320 }
  const grants = ids.map((id) => ledger.claim(id, idle))
  expect(grants.map((one) => [one?.grantedMebibytes, one?.burstMebibytes])).toEqual(
    ids.map(() => [320, 16]),
  )
  expect(ledger.isShort).toBe(false)
})

it.each([
  ['a named size', [guestOf('named', 1_024)], 0],
  ['other programs', [], 2_600],
])('is short, and lets no guest boot, if %s take the memory', (_, others, used) => {
  const ledger = ledgerOf([...others, guestOf('one')], 3_072, used)
  expect(ledger.claim('one', BOOT)?.grantedMebibytes).toBe(0)
  expect(ledger.isShort).toBe(true)
})

it('stays short until it has regained a margin', () => {
  const ledger = ledgerOf([guestOf('one')], 3_072)
  const isShortWith = (availableMebibytes: number): boolean => {
    ledger.measured({ memoryMebibytes: 3_072, availableMebibytes, guests: new Map() })
    return ledger.isShort
  }
  // The guest reserves 656 MiB, and the machine keeps 128 MiB free.
  expect([790, 780, 790, 900, 920, 790].map(isShortWith)).toEqual([
    false,
    true,
    true,
    true,
    false,
    false,
  ])
})

it('is not short before its first measurement', () => {
  const ledger = new MemoryLedger(SELF)
  ledger.setGuests([guestOf('one')])
  expect(ledger.isShort).toBe(false)
})

it('asks for caches back and grants nothing more once other programs grow', () => {
  const ledger = ledgerOf([guestOf('one')], 4_096)
  const running = { ...BOOT, heldMebibytes: 1_024, neededMebibytes: 320 }
  ledger.claim('one', running)
  expect(ledger.outdated()).toEqual([])
  const guests = new Map([['one', { ram: 300, processes: 100 }]])
  ledger.measured({ memoryMebibytes: 4_096, availableMebibytes: 100, guests })
  expect(ledger.outdated()).toEqual(['one'])
  expect(ledger.claim('one', { ...running, serial: 2 })?.shareMebibytes).toBe(320)
  const growing = { ...running, serial: 3, heldMebibytes: 320, neededMebibytes: 512 }
  expect(ledger.claim('one', growing)?.grantedMebibytes).toBe(320)
})

it('keeps only the need of a waiting guest, and boots it with that on a full machine', () => {
  const cold = { ...guestOf('cold'), survive: 'disk', neededMebibytes: 288 } as const
  const ledger = ledgerOf([{ ...cold, isWaiting: true }, guestOf('one')], 1_664)
  const running = { ...BOOT, heldMebibytes: 576, neededMebibytes: 1_024 }
  expect(ledger.claim('one', running)?.grantedMebibytes).toBe(576)
  expect([ledger.outdated(), ledger.neededBy('cold')]).toEqual([[], undefined])
  ledger.setGuests([{ ...cold, isWaiting: false }, guestOf('one')])
  expect(ledger.claim('cold', { ...BOOT, neededMebibytes: 512 })).toMatchObject({
    grantedMebibytes: 288,
    shareMebibytes: 512,
  })
})

it('gives a guest all of its size once that is named', () => {
  const ledger = ledgerOf([guestOf('one')], 1_200)
  expect(ledger.claim('one', BOOT)?.grantedMebibytes).toBe(512)
  ledger.setGuests([guestOf('one', 1_024)])
  expect(ledger.outdated()).toEqual(['one'])
  expect(ledger.claim('one', { ...BOOT, serial: 2 })?.grantedMebibytes).toBe(1_024)
  expect(ledger.outdated()).toEqual([])
})
