import { describe, expect, it } from 'vitest'
import { type DriverInit, MemoryStorage } from '../../src/index.ts'
import { bytes, startOf, text } from '../member-group.ts'
import { Bench, leaderOfThree } from './driver-bench.ts'

describe('snapshots', () => {
  it('are taken one at a time, while entries are applied, and then the log is compacted', () => {
    const bench = new Bench(['a'], { snapshotEntries: 3, keptEntries: 1 })
    bench.lead()
    for (let count = 0; count < 8; count++) {
      bench.propose()
      bench.settle()
    }
    expect(bench.take().filter((call) => call.startsWith('save'))).toEqual(['save 4 from 4'])
    expect(bench.storage.firstIndex).toBe(2)
    const [save] = bench.saves
    expect([...(save?.snapshot.parts ?? [])].map(text)).toEqual(['2'])
    save?.done()
    bench.turn()
    expect(bench.storage.firstIndex).toBe(4)
    expect(bench.storage.snapshot()).toMatchObject({ id: { index: 4 } })
    bench.propose()
    bench.settle()
    expect(bench.saves).toHaveLength(2)
  })

  it('wait until the log has grown by the size of the last snapshot', () => {
    const storage = new MemoryStorage({
      snapshot: { ...startOf(['a']), data: bytes(`${'0'.repeat(199)}1`) },
    })
    const bench = new Bench(['a'], { snapshotEntries: 1 }, storage)
    bench.lead()
    expect(bench.machine.count).toBe(1)
    // The term's first entry counts as 16 bytes, and each proposal as 17.
    for (let count = 0; count < 10; count++) bench.propose()
    bench.settle()
    expect(bench.saves).toHaveLength(0)
    bench.propose()
    bench.settle()
    expect(bench.saves).toHaveLength(1)
  })

  it('retain at most keptBytes of the log', () => {
    const bench = new Bench(['a'], { snapshotEntries: 10, keptEntries: 100, keptBytes: 300 })
    bench.lead()
    for (let count = 0; count < 10; count++) bench.propose('x'.repeat(84))
    bench.settle()
    expect(bench.saves[0]).toMatchObject({ snapshot: { id: { index: 12 } }, keepFrom: 10 })
  })

  it('are sent from the current state, and their delivery outcome updates progress', () => {
    const bench = leaderOfThree({ snapshotEntries: 1, keptEntries: 0 })
    const answer = (index: number): void => {
      bench.receive({ type: 'append-response', index })
      bench.settle()
      for (const { done } of bench.saves.splice(0)) done()
      bench.settle()
    }
    for (let index = 3; index < 8; index++) {
      bench.propose()
      bench.settle()
      answer(index)
    }
    bench.receive({ type: 'heartbeat-response', from: 'c', round: 0 })
    bench.receive({ type: 'append-response', from: 'c', index: 1, rejected: { term: 0, index: 0 } })
    bench.turn()
    bench.propose()
    bench.settle()
    answer(8)
    expect(bench.machine.count).toBe(6)
    // The parts are read only now, but must show the state at the entry that the message names.
    const [captured] = bench.captured
    expect(captured?.id).toEqual({ term: 2, index: 7 })
    expect([...(captured?.parts ?? [])].map(text)).toEqual(['5'])
    expect(bench.driver.status().progress.get('c')).toMatchObject({ state: 'snapshot' })
    bench.driver.reportSnapshot('c', 'lost', 0)
    expect(bench.driver.status().progress.get('c')).toMatchObject({ state: 'probe' })
  })

  it('refuse invalid settings', () => {
    const wrong = (init: DriverInit) => () => new Bench(['a'], init)
    expect(wrong({ snapshotEntries: 0 })).toThrow(
      'snapshotEntries must be an integer of at least 1',
    )
    expect(wrong({ keptBytes: -1 })).toThrow('keptBytes must be an integer of at least 0, got -1')
    expect(wrong({ applyCountMax: 1.5 })).toThrow('applyCountMax must be')
  })
})
