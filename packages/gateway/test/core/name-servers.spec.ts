import { expect, test } from 'vitest'
import { nameServersIn, searchDomainsIn } from '../../src/core/name-servers.ts'

test('reads the servers of resolv.conf as the C library does', () => {
  const text = [
    ...['# nameserver 10.0.0.1', 'search lan', 'nameserver 127.0.0.53', 'nameserver\t192.168.1.1 '],
    ...['nameserver fe80::1%eth0', 'nameserver x', 'nameserver 9.9.9.9', 'options edns0'],
  ].join('\n')
  expect(nameServersIn(text)).toEqual(['127.0.0.53', '192.168.1.1', 'fe80::1%eth0'])
  expect(nameServersIn('search lan\n')).toEqual(['127.0.0.1'])
})

test('ignores what follows the address of a server', () => {
  expect(nameServersIn('nameserver 192.168.1.1 # router\n')).toEqual(['192.168.1.1'])
})

test('takes the search domains from the last line that has some', () => {
  const text = 'domain old\nsearch lan. fritz.box . # at home\n# search other\n'
  expect([searchDomainsIn(text), searchDomainsIn('search .\n')]).toEqual([['lan', 'fritz.box'], []])
})
