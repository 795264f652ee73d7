import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import {
  chooseLeaseServers,
  LEASE_SERVERS_MAX,
} from '../../../src/core/supervisor/lease-servers.ts'

const authorities = Array.from({ length: 100 }, (_, index) => `n${index}` as NodeId)
const voters = authorities.slice(-3)

it('a host without a replica asks the announced voters among many full nodes', () => {
  const impostors = authorities.map((node) => `light-${node}` as NodeId)
  const chosen = chooseLeaseServers({
    known: [],
    announced: [...impostors, ...voters],
    authorities,
  })
  expect(chosen).toEqual([...voters, ...authorities.slice(0, LEASE_SERVERS_MAX - voters.length)])
})

it('a host with an outdated replica also asks the announced voters', () => {
  const known = authorities.slice(0, 1)
  expect(chooseLeaseServers({ known, announced: voters, authorities })).toEqual([
    ...known,
    ...voters,
  ])
})
