/** Two full nodes stop, and only the one without a vote returns. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { must, Place } from '../commands-kit.ts'
import { PATIENCE } from '../volumes-kit.ts'
import { type Client, post, send } from './client.ts'

const ANN = { name: 'ann', password: 'a long password' }
const SETTINGS = { vms: false, accessPort: 0, pagePort: 0, alertDelaySeconds: 1 }

const place = new Place()
const alerts: string[] = []
const receiver = createServer((request, response) => {
  void text(request).then((body) => response.end(() => alerts.push(body)))
})
const local = (line: string, node = 'a') => must(...line.split(' '), '--data-dir', place.path(node))
let site: Client
/** A browser that has logged in before the restart, and one that has logged in after it. */
let [earlier, later]: Client[] = []
let addressesOfB: readonly string[]

const urlOfB = (): Promise<string> =>
  vi.waitFor(async () => {
    const view = JSON.parse(await local('page -o json', 'b')) as {
      node: string
      machines: { node: string; urls: [string] }[]
    }
    return view.machines.find(({ node }) => node === view.node)!.urls[0]
  }, PATIENCE)

beforeAll(async () => {
  await once(receiver.listen(0, '127.0.0.1'), 'listening')
  await local('init --name garden')
  const a = await place.start('a', SETTINGS)
  await local('status --wait')
  const token = place.put('token', await local('token create --type full'))
  await local(`join --token-file ${token}`, 'b')
  const b = await place.start('b', SETTINGS)
  await local('status --wait', 'b')
  await local(`alert add webhook http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`)
  const [, code] = /the code ([\w-]+)/.exec(await local('page on')) ?? []
  const url = await urlOfB()
  const ca = await text(await send({ url }, '/ca.crt'))
  const { secret } = await post({ url, ca }, '/login/code', { ...ANN, code })
  await vi.waitFor(() => local('alert test', 'b'), PATIENCE)
  await b[Symbol.asyncDispose]()
  await a[Symbol.asyncDispose]()

  alerts.length = 0
  addressesOfB = (await place.start('b', SETTINGS)).status.listening
  site = { url: await urlOfB(), ca }
  earlier = { ...site, secret }
})

afterAll(async () => {
  await place[Symbol.asyncDispose]()
  receiver.close()
})

it('serves the page to a browser that it knows, with a verdict that says so', async () => {
  expect(await text(await send(site, '/'))).toContain('<script')
  expect(await post(earlier!, '/commands/page.show')).toMatchObject({ isOn: true })
  expect(await post(earlier!, '/commands/overview.show')).toMatchObject({
    level: 'critical',
    verdict: expect.stringContaining('reaches no working majority'),
  })
})

it('admits a person by the last known password, and only to read', async () => {
  const wrong = post(site, '/login/password', { ...ANN, password: 'another password' })
  await expect(wrong).rejects.toThrow('401')
  later = { ...site, ...(await post(site, '/login/password', ANN)) }
  expect(await post(later, '/commands/access.whoami')).toMatchObject({ name: 'ann' })
  const removal = post(later, '/commands/person.remove', { name: 'ann' })
  await expect(removal).rejects.toThrow('only lets remote callers read')
})

it('tells the last known receivers', async () => {
  await vi.waitFor(() => expect(alerts).not.toEqual([]), PATIENCE)
  expect(alerts).toEqual([expect.stringContaining('reaches no working majority')])
})

it('sends the all-clear and ends that login when the majority is back', async () => {
  await place.start('a', { ...SETTINGS, peers: [...addressesOfB] })
  await vi.waitFor(() => expect(alerts.join()).toContain('reaches a majority'), PATIENCE)
  await expect(post(later!, '/commands/access.whoami')).rejects.toThrow('401')
  expect(await post(earlier!, '/commands/access.whoami')).toMatchObject({ name: 'ann' })
})
