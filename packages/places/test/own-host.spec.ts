import { networkInterfaces } from 'node:os'
import { expect, it } from 'vitest'
import { isOwnHost } from '../src/own-host.ts'

it('recognizes the addresses of this machine in any notation', async () => {
  const own = Object.values(networkInterfaces()).flatMap((all = []) => all.map((a) => a.address))
  for (const host of [...own, '127.0.1.1', '[::1]', '0:0:0:0:0:0:0:0001', '::ffff:127.0.0.1']) {
    expect(await isOwnHost(host), host).toBe(true)
  }
  expect(await isOwnHost('2001:db8::dead')).toBe(false)
})
