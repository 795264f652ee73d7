import { parseIpv4Lenient } from '@mycelium/interface/ipv4'
import { expect, it } from 'vitest'
import type { Attachment } from '../../src/core/attachment.ts'
import { staleFlows } from '../../src/core/udp-flows.ts'

const numberOf = (text: string): number => parseIpv4Lenient(text) ?? Number(text)
const pod = (address: string, hostPort: number, hostAddress = '0'): Attachment => ({
  id: address,
  address: numberOf(address),
  namespace: '',
  name: '',
  hostPorts: [{ protocol: 'udp', hostAddress: numberOf(hostAddress), hostPort, podPort: 5 }],
})
const OWNERS = {
  ownRange: [numberOf('10.42.0.0'), numberOf('10.42.0.255')],
  attachments: [pod('10.42.0.3', 53), pod('10.42.0.4', 53), pod('10.42.0.5', 54, '192.0.2.2')],
  addresses: ['192.0.2.1', '192.0.2.2'].map(numberOf),
} as const

it.each([
  ['to the latest pod', false, '192.0.2.9:7 192.0.2.1:53 10.42.0.4:5 192.0.2.9:7'],
  ['to its predecessor', true, '192.0.2.9:7 192.0.2.1:53 10.42.0.3:5 192.0.2.9:7'],
  ['from before there was a pod', true, '192.0.2.9:7 192.0.2.1:53 192.0.2.1:53 192.0.2.9:7'],
  ['that hides its client', true, '192.0.2.9:7 192.0.2.1:53 10.42.0.4:5 10.42.0.1:7'],
  ['of a pod to itself', false, '10.42.0.4:7 192.0.2.1:53 10.42.0.4:5 10.42.0.1:7'],
  ['to a pod that is gone', true, '192.0.2.9:7 192.0.2.1:99 10.42.0.2:5 192.0.2.9:7'],
  ['from a pod that is gone', true, '10.42.0.2:53 192.0.2.9:7 192.0.2.9:7 192.0.2.1:53'],
  ['to the same port elsewhere', false, '10.42.0.3:7 192.0.2.9:53 192.0.2.9:53 192.0.2.1:7'],
  ['to the address of a port', true, '192.0.2.9:7 192.0.2.2:54 192.0.2.2:54 192.0.2.9:7'],
  ['to another address than that', false, '192.0.2.9:7 192.0.2.1:54 192.0.2.1:54 192.0.2.9:7'],
  ['between machines', false, '10.42.1.1:7 10.42.0.1:99 10.42.0.1:99 10.42.1.1:7'],
])('a flow %s is stale: %s', (_, isStale, flow) => {
  const line = flow.split(/[ :]/).map(numberOf).join(' ')
  expect(staleFlows([line, ''], OWNERS)).toEqual(isStale ? [line] : [])
})
