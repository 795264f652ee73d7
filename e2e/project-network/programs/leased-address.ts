/**
 * usage: leased-address.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * A project with an address from DHCP, whose LAN later gains the subnets that its engine uses.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { startDnsmasq } from '@mycelium/test-support/dnsmasq'
import {
  configureAll,
  deploy,
  device,
  fetchInside,
  lan,
  PAGE_HASH,
  publicationOf,
  upload,
  writeProject,
} from '../../support/project-network-kit.ts'
import { finish, note, step } from '../../support/steps.ts'

const [one, other] = lan.nodes
const [folder = ''] = process.argv.slice(3)
await startDnsmasq({ prefix: lan.laptop.prefix, folder, range: ['10.203.0.100', '10.203.0.200'] })
await one.command('house.range', { range: 'dhcp' })
writeProject('shop', ['8080:80', '9000:9000'])
await deploy(one, 'shop', '--memory', '512', '--survive', 'disk')
const { address, names } = await publicationOf(one, 'shop')

for (const host of [address, ...names])
  await step(`a container reaches ${host}`, () => fetchInside(one, 'shop', `${host}:8080`))

await step('a deploy moves the networks out of new subnets, and keeps the data', async () => {
  await one.type(['exec', 'shop', 'app', 'touch', '/data/kept'])
  configureAll('address add 172.17.0.N/24 dev eth0', 'address add 172.18.0.N/24 dev eth0')
  const isKnown = async (): Promise<string | undefined> => {
    const { subnets = [] } = await one.command('house.list', {})
    return subnets.includes('172.18.0.0/24') ? undefined : subnets.join()
  }
  await lan.formation.wait(isKnown, 'the new subnets', 10_000)
  const { changes } = await deploy(one, 'shop')
  assert.match(changes.join(), /default bridge: moves.*network shop_default: leaves 172\.18/)
  for (const from of ['172.17.0.103', '172.18.0.103'])
    assert.equal(await device('fetchPage', `http://${address}:8080/page`, from), PAGE_HASH)
  assert.equal(await other.type(['exec', 'shop', 'app', 'ls', '/data']), 'kept\n')
  assert.equal((await deploy(other, 'shop')).outcome, 'unchanged')
})

await step('an upload of 1 GiB', async () => {
  const peaks = (): string =>
    lan.nodes
      .map(({ pid }) => /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1])
      .map((kibibytes) => Math.round(Number(kibibytes) / 1_024))
      .join(' and ')
  note(`the daemons have used at most ${peaks()} MiB`)
  note(`${(await upload(address, 1_024)).toFixed(2)} MiB/s, and now at most ${peaks()} MiB`)
})
finish()
