import { expect, it } from 'vitest'
import { Sightings } from '../../src/core/sightings.ts'

const at = (endpoint: string, handshakeAtMs: number) => [
  { publicKey: 'a', endpoint, handshakeAtMs },
]

it('prefers what a later holder has seen, even if its clock is behind', () => {
  const [first, second] = [new Sightings(), new Sightings()]
  first.observe(at('192.0.2.1:1', 9_000), 9_000)
  second.merge(first.all)
  second.observe(at('192.0.2.2:2', 5_000), 5_000)
  second.merge(first.all)
  first.merge(second.all)
  for (const one of [first, second]) expect(one.endpointOf('a', 9_000)).toBe('192.0.2.2:2')
})

it('calls no device that has left, and forgets a removed one', () => {
  const sightings = new Sightings()
  sightings.observe(at('192.0.2.1:1', 1_000), 1_000)
  expect(sightings.endpointOf('a', 301_000)).toBeUndefined()
  sightings.retain(new Set())
  expect(sightings.all).toEqual([])
})
