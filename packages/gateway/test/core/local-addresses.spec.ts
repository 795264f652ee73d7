import { expect, it } from 'vitest'
import { localAddressesIn } from '../../src/core/local-addresses.ts'

it('finds the addresses of the machine, excluding network and broadcast addresses', () => {
  const fibTrie = `Local:
  +-- 172.17.0.0/16 2 0 2
     +-- 172.17.0.0/31 1 0 0
        |-- 172.17.0.0
           /16 link UNICAST
        |-- 172.17.0.1
           /32 host LOCAL
     |-- 172.17.0.9
        /32 universe UNICAST
        /32 host LOCAL
     |-- 172.17.255.255
        /32 link BROADCAST
`
  expect(localAddressesIn(fibTrie)).toEqual(['172.17.0.1', '172.17.0.9'])
})
