import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { type CpaceInit, startCpace } from '../src/cpace.ts'

type Name = 'PRS' | 'CI' | 'sid' | 'ya' | 'ADa' | 'Ya' | 'yb' | 'ADb' | 'Yb' | 'ISK_IR'
const { run, invalidShares } = JSON.parse(
  readFileSync(new URL('vectors/cpace-ristretto255.json', import.meta.url), 'utf8'),
) as { run: Record<Name, string>; invalidShares: string[] }

const bytes = (hex: string): Uint8Array => Buffer.from(hex, 'hex')
const hex = (value: Uint8Array = Buffer.of()): string =>
  Buffer.from(value).toString('hex').toUpperCase()

function start(isInitiator: boolean, changed: Partial<CpaceInit> = {}) {
  return startCpace({
    isInitiator,
    password: bytes(run.PRS),
    channel: bytes(run.CI),
    session: bytes(run.sid),
    entropy: bytes(isInitiator ? run.ya : run.yb),
    associated: [bytes(run.ADa), bytes(run.ADb)],
    ...changed,
  })
}

it('computes the published shares and session key on both sides', () => {
  const [a, b] = [start(true), start(false)]
  expect([hex(a.share), hex(b.share)]).toEqual([run.Ya, run.Yb])
  expect([hex(a.finish(b.share)), hex(b.finish(a.share))]).toEqual([run.ISK_IR, run.ISK_IR])
})

it.each([...invalidShares, run.Ya.slice(2)])('aborts on the invalid share %s', (share) => {
  expect(start(false).finish(bytes(share))).toBeUndefined()
})

it.each(['password', 'channel', 'session'])('the keys differ if the %s does', (name) => {
  const [a, b] = [start(true), start(false, { [name]: new Uint8Array(200) })]
  expect(hex(a.finish(b.share))).not.toBe(hex(b.finish(a.share)))
})
