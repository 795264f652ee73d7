import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import {
  type ArgumentType,
  checkFactory,
  checkFields,
  checkOptions,
  checkReleasedOptions,
  checkType,
  signalOnly,
} from '../src/arguments.ts'

/** Returns the process warnings that `act` causes. */
async function warningsOf(act: () => void): Promise<string[]> {
  const warnings: string[] = []
  const note = (warning: Error & { code?: string }): void =>
    void warnings.push(`${warning.code}: ${warning.message}`)
  process.on('warning', note)
  act()
  await setImmediate()
  process.off('warning', note)
  return warnings
}

it.each<[ArgumentType, unknown, unknown, string]>([
  ['string', '', 5n, 'a string, got 5n'],
  ['number?', null, 'five', 'a number, got "five"'],
  ['string|number', 5, undefined, 'a string or a number, got undefined'],
  ['bytes', Buffer.alloc(0), 'hidden', 'a Uint8Array, got a string'],
  ['iterable', new Set(), 'abc', 'an iterable, got "abc"'],
  ['object', {}, [], 'an object, got an empty array'],
  ['strings', ['a'], ['a', 5], 'an array of strings, got an array of type string and number'],
  ['signal', AbortSignal.abort(), new AbortController(), 'an AbortSignal, got an instance of'],
  [['then'], Promise.resolve(), () => {}, 'an object with then(), got a function'],
  [['push'], [], Promise.resolve(), 'an object with push(), got a Promise (is an await missing?)'],
])('checkType tells %s from other values', (type, right, wrong, message) => {
  checkType('x', right, type)
  expect(() => checkType('x', wrong, type)).toThrow(TypeError)
  expect(() => checkType('x', wrong, type)).toThrow(`x must be ${message}`)
})

it('does not show a secret', () => {
  expect(() => checkType('passphrase', 1234, 'string')).toThrow(/got a number$/)
})

it('checkFields allows further fields', () => {
  checkFields('deps', { one: 1, two: 2 }, { one: 'number' })
  expect(() => checkFields('deps', { one: '1' }, { one: 'number' })).toThrow(/^one must be/)
})

const SHAPE = { ttlMs: 'number?', wait: 'boolean?' } as const

it.each<[unknown, string]>([
  [{ ttl: 5 }, 'MYCELIUM_UNKNOWN_OPTION: ttl is not an option of lock, which has ttlMs, wait'],
  [{ ttlMs: '5' }, 'MYCELIUM_MISUSE: ttlMs must be a number, got "5"'],
  [{ wait: 0 }, 'MYCELIUM_MISUSE: wait must be a boolean, got 0'],
  [5, 'MYCELIUM_MISUSE: options of lock must be an object, got 5'],
  [
    AbortSignal.abort(),
    'MYCELIUM_MISUSE: options of lock must be { signal }, got the signal itself',
  ],
])('a new function refuses %j, and a released one warns once', async (options, warning) => {
  expect(() => checkOptions('lock', options, SHAPE)).toThrow(warning.replace(/^\w+: /, ''))
  const call = (): void => checkReleasedOptions('lock', options, SHAPE)
  expect(await warningsOf(() => [1, 2].forEach(call))).toEqual([warning])
})

it('a released function refuses an option that cannot have worked', () => {
  const options = { ttlMs: 'long' }
  expect(() => checkReleasedOptions('lock', options, SHAPE)).toThrow(/^ttlMs must be a number/)
})

it('checkFactory notices that the first argument was left out', async () => {
  const create = (deps: object, init?: object): void =>
    checkFactory('createLock', [deps, {}], [init, SHAPE])
  expect(() => create({ ttlMs: 5 })).toThrow(
    'init must be an object, got undefined: the call is createLock(deps, init)',
  )
  expect(await warningsOf(() => create({ ttlMs: 5 }, {}))).toEqual([
    'MYCELIUM_UNKNOWN_OPTION: ttlMs belongs in init: the call is createLock(deps, init)',
  ])
})

it('takes only the signal out of a wider object', () => {
  const context = { signal: new AbortController().signal, actor: 'alice' }
  expect(signalOnly(context)).toStrictEqual({ signal: context.signal })
  expect([signalOnly(), signalOnly({ signal: undefined })]).toStrictEqual([{}, {}])
})
