import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'

// What one feature needs is a hook or a service in src/keys/, and raises none of these numbers.
it.each([
  ['Component', 'component', 23, []],
  ['RunningComponent', 'running-component', 24, ['AsyncDisposable', 'DrainHooks', 'RenewalHook']],
  ['NodeContext', 'node-context', 29, ['OfflineContext']],
])('%s has no further member', (name, file, count, bases) => {
  const text = readFileSync(new URL(`../../src/contract/${file}.ts`, import.meta.url), 'utf8')
  const declaration = new RegExp(`^export interface ${name}\\b(.*?) \\{$(.*?)^\\}`, 'ms')
  const [, head = '', body = ''] = declaration.exec(text) ?? []
  const heritage = head.replace(/^<.*?>/s, '').replace('Partial', '')
  expect(heritage.match(/[A-Z]\w+/g) ?? []).toEqual(bases)
  expect(body.match(/^ {2}\w/gm)).toHaveLength(count)
})
