import { expect, it } from 'vitest'
import { answerWith, NameTable } from '../../src/core/name-table.ts'

const asker = '10.77.0.9'
const HEADER = [0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0]
const query = (letter: string): Uint8Array =>
  Uint8Array.of(...HEADER, 1, letter.charCodeAt(0), 0, 0, 1, 0, 1)

it('answers a known name in any case, denies a missing one, and leaves the rest', () => {
  const names: Record<string, string[]> = { a: ['192.0.2.9'], b: [] }
  const answer = (message: Uint8Array) => answerWith(({ name }) => names[name], message, asker)
  expect(answer(query('A'))?.slice(-4)).toEqual(Uint8Array.of(192, 0, 2, 9))
  expect(answer(query('b'))?.[3]).toBe(3)
  expect(answer(query('c'))).toBeUndefined()
  expect(answer(Uint8Array.of(1))).toBeUndefined()
})

it('prefers published and routed names to those of a resolver, which can be removed', () => {
  const table = new NameTable(() => '10.77.0.2')
  table.published = [{ names: ['a'], lanAddress: '192.0.2.1', vmAddress: '10.77.0.2', ports: [] }]
  table.routed = new Map([['shop', ['b']]])
  const remove = table.add(() => [])
  const resolved = () => ['a', 'b', 'c'].map((name) => table.resolve({ asker, name }))
  expect(resolved()).toEqual([['10.77.0.2'], ['10.77.0.2'], []])
  remove()
  expect(resolved()[2]).toBeUndefined()
  expect(table.of('shop')).toEqual(['a', 'b'])
})
