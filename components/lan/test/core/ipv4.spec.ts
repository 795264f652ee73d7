import { parseIpv4 } from '@mycelium/interface/ipv4'
import { describe, expect, it } from 'vitest'
import {
  firstFreeHost,
  formatIpv4Interface,
  isOverlapping,
  isSameNetwork,
  parseIpv4Interface,
} from '../../src/core/ipv4.ts'

function interfaceOf(text: string) {
  const parsed = parseIpv4Interface(text)
  if (parsed === undefined) throw new TypeError(`${text} is none`)
  return parsed
}

describe('an IPv4 interface address', () => {
  it.each(['10.77.0.1/24', '192.168.1.254/24', '10.0.0.1/8', '100.64.0.2/30'])('is %s', (text) => {
    expect(formatIpv4Interface(interfaceOf(text))).toBe(text)
  })

  it.each([
    ['8.8.8.8/0', 'it is all of the Internet'],
    ['10.77.0.1/31', 'nobody else has room'],
    ['10.77.0.1/32', 'it is alone'],
    ['10.77.0.0/24', 'the network itself'],
    ['10.77.0.255/24', 'everybody'],
    ['127.0.0.5/8', 'this machine'],
    ['0.1.2.3/8', 'no place'],
    ['224.0.0.9/24', 'a group'],
    ['10.77.0.256/24', 'too large'],
    ['10.77.0.01/24', 'octal for some'],
    ['10.77.0/24', 'too short'],
    ['10.77.0.1', 'without prefix'],
    ['10.77.0.1/24/8', 'twice'],
    ['', 'nothing'],
  ])('cannot be %s: %s', (text) => {
    expect(parseIpv4Interface(text)).toBeUndefined()
  })

  it('is compared by network, for equality and overlap', () => {
    const one = interfaceOf('10.77.0.1/24')
    expect(isSameNetwork(one, interfaceOf('10.77.0.9/24'))).toBe(true)
    expect(isSameNetwork(one, interfaceOf('10.77.0.9/25'))).toBe(false)
    expect(isOverlapping(one, interfaceOf('10.0.0.1/8'))).toBe(true)
    expect(isOverlapping(interfaceOf('10.0.0.1/8'), one)).toBe(true)
    expect(isOverlapping(one, interfaceOf('10.77.1.1/24'))).toBe(false)
    expect(isOverlapping(interfaceOf('192.168.0.1/24'), interfaceOf('200.0.0.1/24'))).toBe(false)
  })

  it('yields the lowest free host address in its network', () => {
    const small = interfaceOf('10.77.0.1/30')
    const taken = (...all: readonly string[]) => new Set(all.map(parseIpv4))
    expect(firstFreeHost(small, taken('10.77.0.1'))).toBe(parseIpv4('10.77.0.2'))
    expect(firstFreeHost(small, taken('10.77.0.1', '10.77.0.2'))).toBeUndefined()
  })
})
