import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json, text } from 'node:stream/consumers'
import { createServer as createTlsServer } from 'node:tls'
import type { TestNode } from '@mycelium/component/testing'
import type { Clock, NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { createPrimary, foundGroup, readOwnState, restoreGroup } from '@mycelium/spores'
import { expect, it, onTestFinished } from 'vitest'
import { deliver } from '../../src/component/alerts/deliver.ts'
import type { AlertMessage } from '../../src/core/alert-message.ts'
import { DELAY_MS, openEvents } from './events-kit.ts'

const DOWN = 'test: The project photos is down: it has crashed.'
const RESOLVED = 'Resolved in test: The project photos is down: it has crashed.'

/** Serves HTTP on loopback, and keeps the requests that it accepts. */
async function createReceiver() {
  const requests: { url: string; authorization: string | undefined; body: string }[] = []
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      const { url = '', headers } = request
      if (receiver.status === 200)
        requests.push({ url, authorization: headers.authorization, body })
      response.writeHead(receiver.status, { location: '/elsewhere' }).end()
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/secret-path`
  const receiver = { url, requests, status: 200 }
  return receiver
}

/** Adds a webhook, and forgets its test message. */
async function openAlerts(...given: Parameters<typeof openEvents>) {
  const receiver = await createReceiver()
  const opened = await openEvents(...given)
  const { network, one, time, run } = opened
  await run(one, `alert add webhook ${receiver.url}`)
  receiver.requests.length = 0
  const titles = (): string[] =>
    receiver.requests.map(({ body }) => (JSON.parse(body) as AlertMessage).title)
  /** Resolves to the node that sends alerts, and then the others. */
  const findSender = () =>
    time.until(async () => {
      const { sender } = (await one.call('alerts.list')) as { sender?: string }
      expect(sender).toBeDefined()
      const nodes = network.nodes.toSorted((a, b) => +(b.id === sender) - +(a.id === sender))
      return nodes as [TestNode, TestNode, TestNode]
    })
  return { ...opened, receiver, titles, findSender }
}

/** Returns the only replica of a shared state that has just been restored. */
async function restoreState(clock: Clock, self: NodeId, folder: string) {
  await foundGroup({}, { folder, self })
  await restoreGroup({}, { folder, self, state: await readOwnState(folder), generation: 1 })
  const transport = () => createMemoryTransports({ clock }, [self]).transports[0]!
  const transports = { raft: transport(), primary: transport(), leases: transport() }
  const policy = { refusal: () => undefined, membersRefusal: () => undefined }
  return createPrimary({ clock, logger: { log: () => {} }, policy, transports }, { folder })
}

it('tells once of trouble that lasts and of its end, and not of a brief one', async () => {
  const { one, service, time, run, titles } = await openAlerts()
  service.state = 'down'
  await time.pass(DELAY_MS / 2)
  service.state = 'running'
  await time.pass(2 * DELAY_MS)
  expect(titles()).toEqual([])
  service.state = 'down'
  await time.pass(3 * DELAY_MS)
  expect(titles()).toEqual([DOWN])
  expect((await run(one, 'alert list')).stdout).toContain('photos is down')
  service.state = 'running'
  await time.pass(2 * DELAY_MS)
  expect(titles()).toEqual([DOWN, RESOLVED])
  expect((await run(one, 'events alerts')).stdout).toContain(`An alert was sent: "${DOWN}"`)
})

it('says once what can be updated, and its successor does not repeat that', async () => {
  const { service, time, titles, receiver, findSender } = await openAlerts()
  service.canBeUpdated = true
  await time.pass(62 * DELAY_MS)
  expect(titles()).toEqual(['test: 1 project can be updated'])
  expect(receiver.requests[0]?.body).toContain('The project photos can be updated.\\nTo do: update')
  const [sender] = await findSender()
  await time.during(sender.kill())
  await time.pass(63 * DELAY_MS)
  expect(titles().slice(1)).toEqual([`test: ${sender.id} is unreachable.`])
})

it('the successor of a dead sender neither repeats nor forgets an open alert', async () => {
  const { service, time, titles, findSender } = await openAlerts()
  service.state = 'down'
  await time.pass(2 * DELAY_MS)
  const [sender] = await findSender()
  await time.during(sender.kill())
  await time.pass(3 * DELAY_MS)
  service.state = 'running'
  await time.pass(2 * DELAY_MS)
  expect(titles()).toEqual([DOWN, `test: ${sender.id} is unreachable.`, RESOLVED])
})

it('a dead machine and its later effect make one alert and one all-clear', async () => {
  const { service, time, titles, findSender } = await openAlerts()
  const [, other] = await findSender()
  await time.during(other.kill())
  await time.pass(3 * DELAY_MS)
  service.state = 'unprotected'
  await time.pass(3 * DELAY_MS)
  await time.during(other.start())
  await time.pass(2 * DELAY_MS)
  const title = `${other.id} is unreachable.`
  expect(titles()).toEqual([`test: ${title}`])
  service.state = 'running'
  await time.pass(2 * DELAY_MS)
  expect(titles()).toEqual([`test: ${title}`, `Resolved in test: ${title}`])
})

it('a sender that is cut off tells only that, and another takes over', async () => {
  const { service, time, titles, findSender } = await openAlerts()
  const [sender] = await findSender()
  sender.disconnect()
  await time.pass(3 * DELAY_MS)
  service.state = 'down'
  await time.pass(2 * DELAY_MS)
  expect(titles().sort()).toEqual(
    [
      DOWN,
      `test: ${sender.id} is unreachable.`,
      `test: ${sender.id} reaches no working majority of the voters, so services on it stop.`,
    ].sort(),
  )
})

it('does not take the wait for leases after a restore for a lost majority', async () => {
  const replaced = {}
  const { clock, one, service, time, titles } = await openAlerts(['full'], replaced)
  await time.during(one.kill())
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-alerts-'))
  const primary = await restoreState(clock, one.id, folder)
  onTestFinished(async () => {
    await time.during(one.kill())
    await time.during(primary.stop())
    await rm(folder, { recursive: true, force: true })
  })
  await time.during(primary.start())
  Object.assign(replaced, { leases: primary.leases })
  await time.during(one.start())
  service.state = 'down'
  await time.pass(2 * DELAY_MS)
  expect(titles()).toEqual([])
  await time.until(() => expect(titles()).not.toEqual([]))
  expect(titles()).toEqual([DOWN])
})

it('a revoked sender falls silent, and another takes over', async () => {
  const { network, service, time, titles, findSender } = await openAlerts()
  const [sender] = await findSender()
  await network.revoke(sender)
  service.state = 'down'
  await time.pass(3 * DELAY_MS)
  expect(titles().join('\n')).not.toContain('majority')
  expect(titles().filter((title) => title.startsWith(DOWN))).toHaveLength(1)
  await expect(sender.call('alerts.test')).rejects.toThrow('only full nodes')
})

it('reports a receiver that fails without its URL, and delivers when it is back', async () => {
  const { receiver, service, time, run, titles, findSender } = await openAlerts()
  const [sender] = await findSender()
  receiver.status = 503
  service.state = 'down'
  const problems = (): string => JSON.stringify(sender.problems())
  await time.until(() => expect(problems()).toContain('it responded with 503'))
  const tested = await run(sender, 'alert test')
  expect(tested).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('503') as string })
  const listed = await run(sender, 'alert list')
  expect(problems() + JSON.stringify([tested, listed, sender.audit])).not.toContain('secret-path')
  receiver.status = 200
  await time.until(() => expect(titles().join()).toContain(DOWN))
  await time.until(() => expect(sender.problems()).toEqual([]))
})

it('tells a removed receiver nothing more', async () => {
  const { one, service, time, run, titles } = await openAlerts()
  await run(one, 'alert remove webhook')
  await expect(run(one, 'alert remove webhook')).rejects.toThrow('no receiver named webhook')
  service.state = 'down'
  await time.pass(2 * DELAY_MS)
  expect(titles()).toEqual([])
})

it('adds only a receiver that accepts a test message, and follows no redirect', async () => {
  const receiver = await createReceiver()
  const { one, two, run } = await openEvents(['full', 'light'])
  const add = (node: TestNode, url = receiver.url) => run(node, `alert add ntfy ${url}`)
  await expect(add(two)).rejects.toThrow('only full nodes')
  await expect(add(one, receiver.url.replace('//', '//ann:pw@'))).rejects.toThrow('--login-file')
  receiver.status = 307
  await expect(add(one)).rejects.toThrow(
    'was not added, because the test failed: it responded with 307',
  )
  expect((await run(one, 'alert list')).stdout).toContain('Nobody is told of trouble.')
  receiver.status = 200
  await add(one)
  await expect(add(one)).rejects.toThrow('a receiver is named ntfy already')
  expect(receiver.requests).toMatchObject([
    { url: '/secret-path?title=test%3A+test+alert&priority=3' },
  ])
})

it('calls a monitor with its token, and only while the network has a majority', async () => {
  const { url, requests } = await createReceiver()
  const { one, time, run } = await openEvents(['full'])
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-alerts-'))
  onTestFinished(() => rm(folder, { recursive: true, force: true }))
  await writeFile(join(folder, 'token'), 'abc\n')
  await run(one, `alert heartbeat ${url} --token-file ${join(folder, 'token')}`)
  await time.until(() => expect(requests.length).toBeGreaterThan(3))
  expect(requests.at(-1)).toEqual({ url: '/secret-path', authorization: 'Bearer abc', body: '' })
  one.disconnect()
  await time.pass(1_000)
  requests.length = 0
  await time.pass(3 * DELAY_MS)
  expect(requests).toEqual([])
})

it("sends Discord's field, and shows a refusal's explanation without the URL", async () => {
  await using discord = createServer((request, response) => {
    void json(request).then((body) => {
      const { content = '' } = body as { content?: string }
      const isKnown = request.url === '/api/webhooks/1/known-token'
      const message = isKnown ? 'Cannot send an empty message' : `Unknown Webhook ${request.url}`
      if (isKnown && content.length > 0 && content.length <= 2_000) response.writeHead(204).end()
      else
        response
          .writeHead(400, { 'content-type': 'application/json' })
          .end(JSON.stringify({ message }))
    })
  })
  await once(discord.listen(0, '127.0.0.1'), 'listening')
  const base = `http://127.0.0.1:${(discord.address() as AddressInfo).port}/api/webhooks/1`
  const { one, run } = await openEvents(['full'])
  await expect(run(one, `alert add webhook ${base}/other-token`)).rejects.toThrow(
    '400 (Bad Request): {"message":"Unknown Webhook /api/***/1/***"}',
  )
  const target = { kind: 'webhook', url: `${base}/known-token` } as const
  const long = { text: 'x'.repeat(2_001) } as AlertMessage
  await expect(deliver(target, long, new AbortController().signal)).resolves.toBeUndefined()
})

it('explains that Microsoft accepts no password', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-alerts-'))
  onTestFinished(() => rm(folder, { recursive: true, force: true }))
  const file = join(folder, 'server.pem')
  const making = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=mail'
  const files = ['-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', file, '-out', file]
  execFileSync('openssl', [...making.split(' '), ...files], { stdio: 'ignore' })
  const pem = await readFile(file)
  const refusal = '535 5.7.139 Authentication unsuccessful, basic authentication is disabled.'
  await using outlook = createTlsServer({ key: pem, cert: pem }, (socket) => {
    socket.on('error', () => {}).write('220 ready\r\n')
    socket.on('data', (line) =>
      socket.write(/^EHLO/.test(String(line)) ? '250-hi\r\n250 AUTH LOGIN\r\n' : `${refusal}\r\n`),
    )
  })
  await once(outlook.listen(0, '127.0.0.1'), 'listening')
  const url = `smtps://127.0.0.1:${(outlook.address() as AddressInfo).port}`
  const target = { url, to: ['me@example.org'], login: { user: 'me', password: 'word' } }
  const source = new URL('../../src/component/alerts/mail-process.ts', import.meta.url)
  const program = `await (await import('${source.href}')).sendMail({ print: console.log })`
  const child = spawn(process.execPath, ['--conditions=@mycelium/source', '--eval', program], {
    env: { NODE_EXTRA_CA_CERTS: file },
  })
  child.stdin.end(JSON.stringify({ target, message: { title: 'test', text: 'test' } }))
  expect(await text(child.stdout)).toMatch(
    /^Microsoft accepts no password.*another mail.*5\.7\.139/,
  )
})
