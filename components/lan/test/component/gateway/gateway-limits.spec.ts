import type { KnownOffer } from '@mycelium/component'
import { VMS_MAX } from '@mycelium/gateway'
import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import {
  checkGatewayRoom,
  gatewayLimitFindings,
} from '../../../src/component/gateway/gateway-limits.ts'
import { FORMER_VMS_MAX, GATEWAY_SERVICE } from '../../../src/constants.ts'
import { someVm } from '../../some-vm.ts'

const ann = 'ann' as NodeId
const vm = someVm({ gateways: [ann] })
const vmsOf = (length: number) => Array.from({ length }, () => vm)
const NEW = { vmsMax: [`${VMS_MAX}`] }

function directoryWith(details: NonNullable<KnownOffer['details']>, node = ann) {
  const offer = { service: GATEWAY_SERVICE, node, endpoints: [], isReached: false, details }
  return { offersOf: () => [offer] }
}

it.each([
  ['of this release', NEW, VMS_MAX, 'a gateway serves at most 256'],
  ['of an older release', {}, FORMER_VMS_MAX, 'the gateway ann serves at most 64'],
  ['that may return to one', { ...NEW, triesRelease: [] }, FORMER_VMS_MAX, 'ann serves at most 64'],
])('refuses a VM beyond the limit of a gateway %s', (_, details, limit, why) => {
  const directory = directoryWith(details)
  expect(() => checkGatewayRoom(vm, vmsOf(limit - 1), directory)).not.toThrow()
  expect(() => checkGatewayRoom(vm, vmsOf(limit), directory)).toThrow(why)
})

it('is not limited by an older gateway of other VMs', () => {
  const directory = directoryWith({}, 'bob' as NodeId)
  expect(() => checkGatewayRoom(vm, vmsOf(FORMER_VMS_MAX), directory)).not.toThrow()
})

it.each([
  [NEW, VMS_MAX, 'the gateway ann serves only the first 256 of 257 projects and VMs'],
  [{}, FORMER_VMS_MAX, 'the gateway ann runs an older release, which serves only 64'],
])('reports a gateway with %j that has more than %i VMs', (details, limit, message) => {
  expect(gatewayLimitFindings(vmsOf(limit), directoryWith(details))).toEqual([])
  const findings = gatewayLimitFindings(vmsOf(limit + 1), directoryWith(details))
  expect(findings).toMatchObject([{ message: expect.stringContaining(message) as string }])
})
