import { nodeName } from '@mycelium/component'
import { expect, it } from 'vitest'
import { freeName, nameFromHostName } from '../../../src/core/discovery/node-name-choice.ts'

it.each([
  ['raspberrypi', 'raspberrypi'],
  ['NUC_1.home.arpa', 'nuc-1'],
  ["Jörg's  Laptop-", 'jorg-s-laptop'],
  ['12D3KooW', 'node-12d3koow'],
  ['', 'node'],
  ['服务器', 'node'],
  [`${'a'.repeat(62)}-b`, 'a'.repeat(62)],
])('the host name %s becomes %s', (hostName, name) => {
  expect(nodeName.parse(nameFromHostName(hostName))).toBe(name)
})

it('a taken name gets the lowest free number, and stays a DNS label', () => {
  expect(freeName('pi', new Set(['pi-2']))).toBe('pi')
  expect(freeName('pi', new Set(['pi', 'pi-2', 'pi-4']))).toBe('pi-3')
  const long = `${'a'.repeat(60)}-bc`
  expect(freeName(long, new Set([long]))).toBe(`${'a'.repeat(60)}-2`)
})
