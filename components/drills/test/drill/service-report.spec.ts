import { expect, test } from 'vitest'
import { describeService } from '../../src/drill/service-report.ts'

test('a passed drill prints the links and the gaps', () => {
  const gaps = { downloadGapMs: 120, sessionGapMs: 90, requestMs: 400 }
  expect(describeService({ ok: true, links: [3, 1], ...gaps, failures: [] })).toEqual([
    '3 links, then 1: longest gap of the download 120 ms, of the WebSocket 90 ms',
    'requests after the failure of a machine: 400 ms',
    expect.stringMatching(/^ok: /),
  ])
})

test('a failed drill omits the figures that it did not reach', () => {
  const unreached = { links: null, downloadGapMs: null, sessionGapMs: null, requestMs: null }
  expect(describeService({ ok: false, ...unreached, failures: ['it broke'] })).toEqual(['it broke'])
})
