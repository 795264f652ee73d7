import { expect, it } from 'vitest'
import { staleServices } from '../../../src/core/apply/stale-services.ts'

const made = (service: string, createdMs: number, ...tiedTo: string[]) => ({
  service,
  createdMs,
  tiedTo,
  isOutdated: false,
})
const rest = [made('c', 3, 'b'), made('b', 2, 'a'), made('free', 2)]

it('replaces a service together with its dependents, even after a partial replacement', () => {
  expect(staleServices([...rest, made('a', 1)])).toEqual([])
  expect(staleServices([...rest, { ...made('a', 1), isOutdated: true }])).toEqual(['a', 'b', 'c'])
  expect(staleServices([...rest, made('a', 4)])).toEqual(['b', 'c'])
  expect(staleServices(rest)).toEqual(['b', 'c'])
})
