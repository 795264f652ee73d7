import { expect, it } from 'vitest'
import { ALIAS_LOCK, issuerOf } from '../../src/component/issuers.ts'

it('begins no order at an alias without the lock of that alias', async () => {
  const context = {
    domains: { find: async () => ({ domain: 'example.test', dnsAlias: 'home.example.test' }) },
    leases: { acquire: (name: string) => Promise.reject(new Error(`${name} is not granted`)) },
  }
  const wanted = { project: 'shop', kind: 'public', names: ['shop.example.test'] }
  const issuer = await issuerOf(context as never, wanted as never, new AbortController().signal)
  await expect(issuer.sign({} as never, () => {})).rejects.toThrow(`${ALIAS_LOCK} is not granted`)
})
