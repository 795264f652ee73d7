import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import type { TLSSocket } from 'node:tls'
import type { TestNode, TestNodeType } from '@mycelium/component/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { PageView } from '../../src/component/commands.ts'
import { type Browser, call, post, send, start } from './browser.ts'
import { openNetwork } from './page-kit.ts'

const ANN = { name: 'ann', password: 'a long password' }

const codeIn = (said: string): string | undefined => /the code ([\w-]+)/.exec(said)?.[1]

async function serialOf(browser: Browser): Promise<string> {
  return ((await send(browser, '/')).resume().socket as TLSSocket).getPeerCertificate().serialNumber
}

async function openPage(nodes: readonly TestNodeType[] = ['full']) {
  const opened = await openNetwork(nodes)
  const { one, time, say } = opened
  const said = await say(one, 'page on')
  const urlOf = (node: TestNode): Promise<string> =>
    time.until(async () => {
      const { machines } = (await node.call('page.show')) as PageView
      return machines.find((machine) => machine.node === node.id)!.urls[0]!
    })
  const url = await urlOf(one)
  const site = { url, ca: await text(await send({ url }, '/ca.crt')) }
  const logIn = async (way: string, body: object): Promise<Browser> => ({
    ...site,
    ...(await post(site, `/login/${way}`, body)),
  })
  const visit = () => logIn('code', { ...ANN, name: 'Ann ', code: codeIn(said) })
  /** Makes ann an admin without a password, whose hash takes half a second. */
  const addAnn = async (): Promise<Browser> => {
    const person = { name: 'ann', grants: ['network=admin'] }
    const { secret } = (await time.during(one.call('person.add', person))) as { secret: string }
    const login = (await call({ ...site, secret }, 'access.login')) as { secret: string }
    return { ...site, secret: login.secret }
  }
  return { ...opened, said, site, urlOf, logIn, visit, addAnn }
}

it('prints where the page is, its CA, and a code that makes an admin once', async () => {
  const { one, say, said, site, visit } = await openPage()
  expect(said).toContain('The web page is at https://192.168.1.9 and asks for the code')
  expect(said).toContain(new X509Certificate(site.ca).fingerprint256)
  expect(await post(site, '/login/ways')).toEqual({ hasPeople: false })
  const ann = await visit()
  expect(await call(ann, 'access.whoami')).toMatchObject({ name: 'ann' })
  await expect(visit()).rejects.toThrow('401')
  expect(codeIn(await say(one, 'page on'))).toBeUndefined()
})

it('gives a stranger only its files, under a strict policy, and redirects plain HTTP', async () => {
  const { site } = await openPage()
  const index = await send(site, '/')
  expect(index.headers['content-security-policy']).toContain("script-src 'self';")
  expect(index.headers['cache-control']).toBe('no-store')
  expect(await text(index)).toContain('<script')
  expect((await send(site, '/commands/page.show')).resume().statusCode).toBe(404)
  await expect(call(site, 'page.show')).rejects.toThrow('401')
  await expect(post(site, '/login/password', { name: 'x'.repeat(9_000) })).rejects.toThrow(
    'at most',
  )
  const plain = await fetch(site.url.replace('https', 'http'), { redirect: 'manual' })
  expect(plain.headers.get('location')).toBe(`${site.url}/`)
})

it("runs commands with the person's roles, and only for its own origin", async () => {
  const { one, say, addAnn, logIn, time } = await openPage()
  const ann = await addAnn()
  await time.during(one.call('person.add', { name: 'bob', grants: ['default=read'] }))
  const code = codeIn(await say(one, 'page invite bob'))
  const bob = await logIn('code', { ...ANN, name: 'bob', code })
  await expect(call(bob, 'page.off')).rejects.toThrow('ERR_NODE_FORBIDDEN')
  await expect(call({ ...ann, origin: 'https://other.local' }, 'page.off')).rejects.toThrow('403')
  expect(await call(bob, 'page.show')).toMatchObject({ isOn: true })
})

it('a person changes the password, and logs in with the new one', async () => {
  const { visit, logIn } = await openPage()
  const ann = await visit()
  const newPassword = 'another password'
  await call(ann, 'page.credentials', { password: ANN.password, newPassword })
  const again = await logIn('password', { ...ANN, password: newPassword })
  expect(await call(again, 'page.passkeys')).toEqual({ passkeys: [] })
})

it('carries messages and bytes of a stream, until its person is removed', async () => {
  const { one, addAnn, time } = await openPage()
  const ann = await addAnn()
  const { next, path } = await start(ann, 'echo')
  await next()
  for (const input of [{ message: { columns: 80 } }, { bytes: 'AAEC' }]) {
    await post(ann, path, input)
    expect(await next()).toEqual(input)
  }
  await expect(post(ann, path, { bytes: '?' })).rejects.toThrow('malformed')
  await one.call('person.remove', { name: 'ann' })
  expect(await time.during(next())).toMatchObject({ error: { code: 'ERR_NODE_FORBIDDEN' } })
  await expect(post(ann, path, { bytes: 'AAEC' })).rejects.toThrow('has ended')
})

it('a command ends with its browser, unless it is detached', async () => {
  const { addAnn, echoes } = await openPage()
  const ann = await addAnn()
  for (const name of ['echo?detached', 'echo']) {
    const { next, close, path } = await start(ann, name)
    await next()
    close()
    await vi.waitFor(
      () => expect(post(ann, path, { bytes: '?' })).rejects.toThrow('has ended'),
      60_000,
    )
  }
  expect(echoes.map(({ aborted }) => aborted)).toEqual([false, true])
})

it('certificates stay the same after a restart, and at a new holder of the address', async () => {
  const { one, two, site, shared, urlOf, time } = await openPage(['full', 'full'])
  const atShared = { ...site, url: `https://127.0.0.1:${shared.port}`, servername: 'test.local' }
  await urlOf(two)
  const [own, ofShared] = [await serialOf(site), await serialOf(atShared)]
  for (const node of [one, two]) {
    await time.during(node.kill())
    await time.pass(3_000)
    expect(await serialOf(atShared)).toBe(ofShared)
    await time.during(node.start())
    await urlOf(node)
  }
  expect(await serialOf({ ...site, url: await urlOf(one) })).toBe(own)
})

it('a node that is cut off stays open, and tells a stranger nothing of its trouble', async () => {
  const { one, site, addAnn, time } = await openPage()
  const ann = await addAnn()
  one.disconnect()
  await time.pass(3_000)
  expect(await call(ann, 'page.show')).toMatchObject({ isOn: true })
  const byCode = post(site, '/login/code', { ...ANN, code: '7QK4-FXM2-91TD' })
  await expect(byCode).rejects.toThrow(/^503.*cannot store a login now/)
  // It checks a password by what it last knew, and ann has none.
  await expect(post(site, '/login/password', ANN)).rejects.toThrow(/^401.*password is wrong/)
})

it('only full nodes serve it, and a revoked one closes its port', async () => {
  const { network, one, two, three, say, urlOf, time } = await openPage(['full', 'full', 'light'])
  const url = await urlOf(two)
  await time.pass(1_000)
  const served = async () =>
    ((await three.call('page.show')) as PageView).machines.map(({ node }) => node)
  expect((await served()).sort()).toEqual([one.id, two.id].sort())
  await expect(say(three, 'page off')).rejects.toThrow('only full nodes')
  await network.revoke(two)
  await time.pass(2_000)
  await expect(send({ url }, '/')).rejects.toThrow('ECONNREFUSED')
  expect(await served()).toEqual([one.id])
})

it('closes every port and gives the address back when it is switched off', async () => {
  const { one, two, shared, say, urlOf, time } = await openPage(['full', 'full'])
  const urls = [await urlOf(one), await urlOf(two)]
  expect(await say(one, 'page off')).toContain('The web page is off.')
  await time.pass(2_000)
  for (const url of urls) await expect(send({ url }, '/')).rejects.toThrow('ECONNREFUSED')
  expect(shared.isReleased).toBe(true)
  await expect(say(two, 'page invite ann')).rejects.toThrow('mycelium page on')
})

it('reports a port that is taken, and opens once it is free', async () => {
  const taken = createServer()
  await once(taken.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void taken.close())
  const { port } = taken.address() as AddressInfo
  const { one, say, time } = await openNetwork(['full'], port)
  await expect(say(one, 'page on')).rejects.toThrow(/EADDRINUSE.*pagePort/)
  await time.until(() => expect(JSON.stringify(one.problems())).toContain('EADDRINUSE'))
  taken.close()
  await time.until(async () =>
    expect(await say(one, 'page')).toContain(`https://127.0.0.1:${port}`),
  )
  expect(one.problems()).toEqual([])
})
