import { describe, expect, it } from 'vitest'
import { planVmNetwork } from '../../src/core/plan-vm-network.ts'
import { gateway } from './gateway-offer.ts'

const one = gateway('one', '10.79.0.1/24')
const twin = gateway('twin', '10.79.0.3/24')
const other = gateway('other', '192.168.9.1/24')

describe('the network of a new VM', () => {
  it('is that of the first gateway, with the lowest free address', () => {
    expect(planVmNetwork({ gateways: [one, twin, other], taken: ['10.79.0.2'] })).toEqual({
      address: '10.79.0.4/24',
      router: '10.79.0.1',
      gateways: ['one', 'twin'],
    })
  })

  it.each(['192.168.9.7', '192.168.9.7/24'])('is the one to which %s belongs', (wanted) => {
    expect(planVmNetwork({ gateways: [one, other], taken: [], wanted })).toEqual({
      address: '192.168.9.7/24',
      router: '192.168.9.1',
      gateways: ['other'],
    })
  })

  it.each([
    ['10.79.0.2', 'another VM'],
    ['10.79.0.1', 'a gateway'],
    ['10.79.0.3/24', 'the other gateway'],
  ])('cannot use %s: %s has it', (wanted) => {
    expect(planVmNetwork({ gateways: [one, twin], taken: ['10.79.0.2'], wanted })).toEqual({
      problem: `${wanted.replace('/24', '')} is taken`,
      isTaken: true,
    })
  })

  it.each(['10.80.0.2', '10.79.0.0', '10.79.0.255', '10.79.0.9/16'])(
    "cannot use %s, which is in no gateway's subnet",
    (wanted) => {
      expect(planVmNetwork({ gateways: [one, twin], taken: [], wanted })).toEqual({
        problem: `${wanted} is in no gateway's subnet: the gateways are 10.79.0.1/24`,
        isTaken: false,
      })
    },
  )

  it.each(['here', '10.79.0.2/24/24', '10.79.0.999', ''])('cannot use "%s"', (wanted) => {
    expect(planVmNetwork({ gateways: [one], taken: [], wanted })).toMatchObject({ isTaken: false })
  })

  it('is the next one if the first is full', () => {
    const small = gateway('small', '10.79.0.1/30')
    const taken = ['10.79.0.2']
    expect(planVmNetwork({ gateways: [small, other], taken })).toMatchObject({
      address: '192.168.9.2/24',
    })
    expect(planVmNetwork({ gateways: [small], taken })).toEqual({
      problem: 'no address is free beside 10.79.0.1/30',
      isTaken: true,
    })
  })
})
