/** Tests how responses are fitted into the size limit of one message. */
import type { KeyValue } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import { MESSAGE_BYTES_MAX } from '../../../src/constants.ts'
import { fitResponses } from '../../../src/core/protocol/fit-responses.ts'
import type { PrimaryAnswer } from '../../../src/core/protocol/model.ts'
import { encodeAnswers } from '../../../src/wire.ts'

const BUSY: PrimaryAnswer = { type: 'failed', why: { code: 'busy' } }
const REVISION = 2n ** 64n - 1n

function item(key: string, bytes: number): KeyValue {
  const value = new Uint8Array(bytes)
  return { key, value, createRevision: REVISION, modRevision: REVISION }
}

function range(items: readonly KeyValue[]): PrimaryAnswer {
  return { type: 'range', items, more: false, revision: REVISION }
}

function changes(count: number, key: string, bytes: number | undefined): PrimaryAnswer {
  const change = bytes === undefined ? { key } : { key, current: item(key, bytes) }
  const batches = Array.from({ length: count }, () => ({ revision: REVISION, changes: [change] }))
  return { type: 'changes', batches, next: REVISION }
}

const done: PrimaryAnswer = { type: 'result', result: { type: 'revoked' } }

describe('responses to one message', () => {
  it('are unchanged when they fit', () => {
    const answers = [range([item('k', 1_000)]), done, changes(3, 'k', 10), BUSY]
    expect(fitResponses(answers, MESSAGE_BYTES_MAX)).toEqual(answers)
  })

  it('become busy when they do not fit after earlier and short responses', () => {
    const long = range([item('k', 1_048_576)])
    const answers = [long, done, long, long, long, done]
    const fitting = fitResponses(answers, MESSAGE_BYTES_MAX)
    expect(fitting).toEqual([long, done, long, long, BUSY, done])
    expect(encodeAnswers(fitting).length).toBeLessThanOrEqual(MESSAGE_BYTES_MAX)
  })

  it('include a later one that fits after one that did not', () => {
    const [long, short] = [range([item('k', 1_048_576)]), range([item('k', 10_000)])]
    const fitting = fitResponses([long, long, long, long, short], MESSAGE_BYTES_MAX)
    expect(fitting).toEqual([long, long, long, BUSY, short])
  })

  it('are never all deferred: the first long one is kept', () => {
    const long = range([item('k', 1_048_576)])
    expect(fitResponses([done, long, long], 100)).toEqual([done, long, BUSY])
  })

  it.each([
    ['items', range(Array.from({ length: 900 }, (_, at) => item(`k${at}`, 90)))],
    ['long keys', range(Array.from({ length: 90 }, () => item('\u{1f344}'.repeat(250), 9)))],
    ['changes', changes(100, 'k', 50)],
    ['changes with long keys', changes(100, 'ü'.repeat(500), 1)],
    ['deletions', changes(100, 'k', undefined)],
  ] satisfies [string, PrimaryAnswer][])('are never underestimated in size: %s', (_, one) => {
    const bytesMax = 3 * encodeAnswers([one]).length + 100
    const fitting = fitResponses([one, one, one, one, one], bytesMax)
    expect(encodeAnswers(fitting).length).toBeLessThanOrEqual(bytesMax)
    expect(fitting[0]).toBe(one)
    expect(fitting[4]).toEqual(BUSY)
  })

  it('are never underestimated in size: refusal reasons, which are always kept', () => {
    const long = range([item('k', 1_000)])
    const denied: PrimaryAnswer = {
      type: 'failed',
      why: { code: 'denied', reason: '蘑菇'.repeat(300) },
    }
    const answers = [long, long, long, ...Array.from({ length: 30 }, () => denied)]
    const bytesMax = encodeAnswers(answers).length - 1
    const fitting = fitResponses(answers, bytesMax)
    expect(encodeAnswers(fitting).length).toBeLessThanOrEqual(bytesMax)
    expect(fitting.slice(3)).toEqual(answers.slice(3))
  })
})
