import { expect, it } from 'vitest'
import { faultOf } from '../../src/core/endomycete.ts'
import { mountOf, readMounts } from '../../src/core/mounts.ts'
import { pathOf } from '../../src/core/objects.ts'

it.for([
  ['v1', 'Endpoints', '/api/v1/endpoints'],
  ['a/v1', 'Ingress', '/apis/a/v1/ingresses'],
  ['a/v1', 'NetworkPolicy', '/apis/a/v1/networkpolicies'],
  ['a/v1', 'Gateway', '/apis/a/v1/gateways'],
] as const)('%s %s has its API path under %s', ([apiVersion, kind, path]) => {
  expect(pathOf({ apiVersion, kind, metadata: { name: '../a?' } })).toBe(`${path}/..%2Fa%3F`)
})

it('an EndomyceteService is faulted with the reason why its pods cannot be created', () => {
  const fault = (name: string, more: object, type = 'peer-to-peer') => {
    const spec = { image: 'a', distributionStrategy: { type } }
    const deployments = [{ name, replicas: 1, ...more }]
    return faultOf({
      apiVersion: '',
      kind: '',
      metadata: { name: 'a' },
      spec: { ...spec, deployments },
    })
  }
  expect(fault('b'.repeat(50), { volumeClaimTemplates: [] })).toBeUndefined()
  expect(fault('b'.repeat(51), {})?.message).toMatch(/more than 52 characters/)
  expect(fault('b', { volumeClaimTemplates: [] }, 'standard-kubernetes')?.reason).toBe('Invalid')
})

it('a path belongs to its deepest enclosing mount, and to the later of two stacked ones', () => {
  const mounts = readMounts(
    [
      '1 0 8:1 / / rw shared:1 - ext4 /dev/a rw',
      '2 1 0:2 / /my\\040run rw shared:2 - tmpfs none rw',
      '3 2 0:3 / /my\\040run rw master:2 - tmpfs shared:2 rw\n',
    ].join('\n'),
  )
  expect(mountOf(mounts, '/my run/a')).toEqual({ path: '/my run', isShared: false })
  expect(mountOf(mounts, '/my running')).toEqual({ path: '/', isShared: true })
})
