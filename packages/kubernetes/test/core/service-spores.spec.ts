import { expect, it } from 'vitest'
import { type EndpointSlice, sporesOf } from '../../src/core/service-spores.ts'

const machine = { name: 'here', prefix: '10.42.1.' }
const pod = (address: string, more: object = {}) => {
  return { addresses: [address], nodeName: 'here', ...more }
}
const slice = (service: string, more: Partial<EndpointSlice>): EndpointSlice => {
  const labels = { 'kubernetes.io/service-name': service }
  return { metadata: { name: 'x', namespace: 'shop', labels }, addressType: 'IPv4', ...more }
}

it("publishes this machine's serving pods from all EndpointSlices of a service", () => {
  const ports = [{ port: 53, protocol: 'UDP' }, { port: 80 }]
  const others = [
    pod('10.42.1.3', { conditions: { ready: true, serving: false } }),
    pod('10.42.1.4', { conditions: { serving: true, terminating: true } }),
    pod('10.42.2.2', { nodeName: 'there' }),
  ]
  const slices = [
    slice('web', { ports, endpoints: [pod('10.42.1.2'), ...others] }),
    slice('web', { ports: null, endpoints: [pod('10.42.1.5')] }),
    slice('idle', { endpoints: null }),
  ]
  expect(Object.fromEntries(sporesOf(slices, machine))).toEqual({
    'k8s.web.shop': {
      endpoints: ['/ip4/10.42.1.2/tcp/80', '/ip4/10.42.1.2/udp/53', '/ip4/10.42.1.5'],
      targets: [{ host: '10.42.1.2', port: 80 }],
    },
  })
})

it("publishes only its own pods' addresses, within the registry's limits", () => {
  const names = (...slices: EndpointSlice[]) => [...sporesOf(slices, machine).keys()]
  const foreign = ['10.42.1.1', '10.42.10.2', '192.0.2.1'].map((address) => pod(address))
  expect(names(slice('a', { endpoints: foreign }))).toEqual([])
  const endpoints = Array.from({ length: 65 }, (_, index) => pod(`10.42.1.${index + 2}`))
  const longest = slice('a'.repeat(54), { endpoints })
  expect(names(longest, slice('a'.repeat(55), { endpoints }))).toHaveLength(1)
  expect([...sporesOf([longest], machine).values()][0]?.endpoints).toHaveLength(64)
})
