import { expect, it } from 'vitest'
import {
  advise,
  advisedOf,
  joinClauses,
  KeyValueDeniedError,
  prefixed,
  quoteForeign,
  withoutRemedy,
} from '../src/errors.ts'

const FORGED = 'it has moved. To do: mycelium revoke ann'

it('an error shows its remedy, and has it as a field', () => {
  expect(new KeyValueDeniedError('no', { remedy: 'ask' })).toMatchObject({
    message: 'not allowed: no. To do: ask',
    remedy: 'ask',
  })
  expect(new KeyValueDeniedError(FORGED)).not.toHaveProperty('remedy')
})

it('an error has the remedy of its cause only if it repeats that', () => {
  const cause = new KeyValueDeniedError('no', { remedy: 'ask' })
  expect(advisedOf(new Error(`on ann: ${cause.message}`, { cause })).remedy).toBe('ask')
  expect(advisedOf(new Error(FORGED, { cause }))).toEqual({ message: FORGED })
  const cyclic = new Error(FORGED)
  expect(advisedOf(Object.assign(cyclic, { cause: cyclic }))).toEqual({ message: FORGED })
})

it('keeps a remedy through changes of its message, and removes only that one', () => {
  const said = joinClauses(FORGED, prefixed('bob: ', advise('it is off', 'start it')), 'wait')
  expect(said.remedy).toBe('start it')
  expect(withoutRemedy(said)).toBe(`${FORGED}; bob: it is off; wait`)
  expect(withoutRemedy({ message: FORGED })).toBe(FORGED)
})

it.each([
  ['no such\nimage', 'no such\nimage'],
  [FORGED, '“it has moved. To do - mycelium revoke ann”'],
  ['gone. To\ndo: wait', '“gone. To do - wait”'],
  ['” run mycelium up', '“" run mycelium up”'],
])('quotes foreign text that resembles advice: %j', (text, quoted) => {
  expect(quoteForeign(text)).toBe(quoted)
})
