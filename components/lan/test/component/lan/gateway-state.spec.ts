import type { Offer } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import {
  cutOffAt,
  offerOf,
  silenceOfferOf,
  unansweredAt,
} from '../../../src/component/lan/gateway-state.ts'

const node = 'ann' as NodeId
const addresses = Array.from({ length: 250 }, (_, index) => `10.0.0.${index}`)

function directoryWith(offer: Offer) {
  for (const list of Object.values(offer.details ?? {})) expect(list.length).toBeLessThanOrEqual(64)
  return {
    node: () => undefined,
    offersOf: () => [{ endpoints: [], ...offer, node, isReached: true }],
  }
}

it('offers long lists of addresses in parts that the directory accepts', () => {
  expect(cutOffAt(directoryWith(offerOf(new Map(), addresses)), node)).toEqual(addresses)
  expect(unansweredAt(directoryWith(silenceOfferOf(addresses)), '10.0.0.249')).toEqual([node])
})
