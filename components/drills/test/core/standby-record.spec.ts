import { expect, it } from 'vitest'
import { StandbyRecord } from '../../src/core/standby-record.ts'

const IN_SYNC = { standbys: 1, inSync: 1 }
const SYNCING = { standbys: 1, inSync: 0 }

it('counts from the last sample with a standby in sync to the next one', () => {
  const record = new StandbyRecord(0)
  record.add(IN_SYNC, 100)
  record.add(SYNCING, 200)
  record.add({ standbys: 0, inSync: 0 }, 300)
  record.add(IN_SYNC, 450)
  record.add(SYNCING, 500)
  record.add(IN_SYNC, 600)
  const figures = { samples: 6, withoutStandby: 1, unprotectedMs: 350, unobservedMs: 150 }
  expect(record.take()).toEqual(figures)
})

it('reports a pause of the samples apart from the unprotected time', () => {
  const record = new StandbyRecord(0)
  record.add(IN_SYNC, 5_000)
  expect(record.take()).toMatchObject({ unprotectedMs: 0, unobservedMs: 5_000 })
})

it('reports an unprotected time that has not ended, and continues it', () => {
  const record = new StandbyRecord(0)
  record.add(SYNCING, 100)
  expect(record.take()).toMatchObject({ unprotectedMs: 100 })
  record.add(IN_SYNC, 300)
  expect(record.take()).toMatchObject({ samples: 1, unprotectedMs: 300 })
})
