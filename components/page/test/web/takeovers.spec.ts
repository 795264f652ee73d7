import { expect, it } from 'vitest'
import { takeoverText } from '../../web/core/takeovers.ts'

const EVENTS = [300, 584].map((waitedMs) => ({ subject: 'git', waitedMs }))

it.each([
  [{ name: 'git' }, 'The longest recorded takeover took 584 ms.'],
  [{ name: 'git', survive: 'disk' }, undefined],
  [{ name: 'blog', survive: 'memory' }, 'No takeover is recorded.'],
])('tells of the takeovers of the present mode: %o', (vm, text) => {
  expect(takeoverText(vm, EVENTS)).toBe(text)
})
