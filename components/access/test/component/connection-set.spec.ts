import { Socket } from 'node:net'
import { expect, it } from 'vitest'
import { ConnectionSet } from '../../src/component/connection-set.ts'

function openSet() {
  const connections = new ConnectionSet()
  const dial = (address: string): Socket => {
    const socket = new Socket()
    connections.admitStranger(socket, address)
    return socket
  }
  const logIn = (address: string): Socket => {
    const socket = dial(address)
    connections.recognize(socket)
    return socket
  }
  return { dial, logIn }
}

const times = <Item>(length: number, make: (index: number) => Item): Item[] =>
  Array.from({ length }, (_, index) => make(index))
const openAmong = (sockets: Socket[]): Socket[] => sockets.filter(({ destroyed }) => !destroyed)

it('strangers at many addresses displace each other, and no person', () => {
  const { dial, logIn } = openSet()
  const before = logIn('192.0.2.100')
  const strangers = times(256, (index) => dial(`192.0.2.${index % 8}`))
  const after = logIn('192.0.2.101')
  expect(openAmong([before, after])).toHaveLength(2)
  expect(strangers.map(({ destroyed }) => destroyed)).toEqual(times(256, (index) => index < 129))
})

it('a full set gives the place of a stranger to a person, and then refuses', () => {
  const { dial, logIn } = openSet()
  const people = times(255, (index) => logIn(`192.0.2.${index}`))
  const stranger = dial('198.51.100.1')
  people.push(logIn('198.51.100.2'))
  expect([stranger.destroyed, dial('198.51.100.3').destroyed]).toEqual([true, true])
  expect(openAmong(people)).toHaveLength(256)
})

it('the addresses of a /64 share one limit, which does not keep a neighbor out', () => {
  const { dial, logIn } = openSet()
  const other = dial('2001:db8:0:1::1')
  const strangers = times(40, (index) => dial(`2001:db8::${index + 1}`))
  expect(openAmong(strangers)).toHaveLength(32)
  expect(openAmong([other, logIn('2001:db8:0:0:1:2:3:4')])).toHaveLength(2)
  expect(openAmong(strangers)).toHaveLength(31)
})

it('IPv4 addresses count one by one, also on a socket of IPv6', () => {
  const { dial } = openSet()
  const own = times(33, () => dial('::ffff:192.0.2.1'))
  expect(dial('::ffff:192.0.2.2').destroyed).toBe(false)
  expect(own.map(({ destroyed }) => destroyed)).toEqual(times(33, (index) => index === 32))
})
