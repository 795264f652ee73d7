import { setImmediate } from 'node:timers/promises'
import { multiaddr } from '@multiformats/multiaddr'
import { expect, it } from 'vitest'
import { inAdvertisedOrder } from '../src/addresses.ts'
import { ADDRESSES_MAX } from '../src/constants.ts'
import { createGater } from '../src/host.ts'

const named = (prefix: string, length: number): string[] =>
  Array.from({ length }, (_, index) => `${prefix}${index}`)

it('advertises the addresses of a LAN before public ones', () => {
  const own = { privates: named('lan', 5), publics: named('public', 6) }
  expect(inAdvertisedOrder(own)).toEqual([...own.privates, ...own.publics])
})

it('keeps both kinds among the addresses that peers take, however many there are', () => {
  const own = { privates: named('bridge', 30), publics: named('public', 30) }
  const all = inAdvertisedOrder(own)
  expect(all.slice(0, ADDRESSES_MAX)).toEqual(expect.arrayContaining(['bridge0', 'public0']))
  expect(all.toSorted()).toEqual([...own.privates, ...own.publics].toSorted())
})

it("reads this machine's addresses once for all addresses of a dial", async () => {
  const [first = '', second = ''] = named('/ip4/127.0.0.1/tcp/775', 2)
  let [own, readCount] = [first, 0]
  const gater = createGater(
    () => true,
    () => {
      readCount++
      return [own]
    },
  )
  const dial = async (): Promise<unknown[]> => [
    await gater.denyDialMultiaddr?.(multiaddr(first)),
    await gater.denyDialMultiaddr?.(multiaddr(second)),
  ]
  expect([await dial(), readCount]).toEqual([[true, false], 1])
  own = second
  await setImmediate()
  expect([await dial(), readCount]).toEqual([[false, true], 2])
})
