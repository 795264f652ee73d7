/** Certificates from the network's own CA. */
import { X509Certificate } from 'node:crypto'
import { expect, it } from 'vitest'
import { contextOf, LOCAL_NAMES, openHttps } from './https-kit.ts'

it("gives a project one certificate from the network's CA, and another on request", async () => {
  const { two, proxy, time, run, deploy } = await openHttps()
  expect((await run('https')).stdout).toContain('There are no certificates')
  await expect(run('https ca')).rejects.toThrow('this node has no CA')
  await deploy()
  await time.pass(15_000)
  expect(proxy.installed).toHaveLength(1)
  const first = proxy.certificate
  expect(LOCAL_NAMES.map((name) => first.checkHost(name))).toEqual(LOCAL_NAMES)
  const authority = new X509Certificate((await run('https ca', two)).stdout)
  expect(authority.ca).toBe(true)
  expect((await run('https', two)).stdout).toMatch(/shop +\d{4}-\S+ +the network's CA/)
  expect(await run('https renew shop', two)).toMatchObject({ exitCode: 0 })
  expect(proxy.certificate.publicKey.equals(first.publicKey)).toBe(false)
  await expect(run('https renew blog')).rejects.toThrow('blog is not a running project')
})

it('renews a certificate when two thirds of its lifetime have passed', async () => {
  const { one, proxy, clock, time, deploy } = await openHttps(['full'])
  const { authority } = (await contextOf(one)).access
  await time.during(authority.ensure({}))
  await time.until(() => expect(authority.certificate).toBeDefined())
  const { publicKey } = new X509Certificate(authority.certificate!)
  const validity = { from: clock.unixMs(), until: clock.unixMs() + 60_000 }
  const wanted = { subject: 'shop', hosts: LOCAL_NAMES, publicKey, validity }
  proxy.installed.push(await authority.signServer(wanted))
  await deploy()
  await time.pass(35_000)
  expect(proxy.installed).toHaveLength(1)
  await time.pass(15_000)
  expect(proxy.installed).toHaveLength(2)
})

it('reports a missing certificate, and tries again after a minute', async () => {
  const { one, proxy, time, run, deploy } = await openHttps(['full'])
  proxy.failure = new Error('the proxy is silent')
  await deploy()
  await time.pass(10_000)
  const message = `${LOCAL_NAMES[0]} has no certificate: the proxy is silent`
  const fix = 'correct the cause, then: mycelium https renew shop'
  expect(one.problems()).toMatchObject([{ message, fix }])
  expect((await run('https')).stdout).toContain('the proxy is silent')
  proxy.failure = undefined
  await time.pass(30_000)
  expect(proxy.installed).toEqual([])
  await time.pass(40_000)
  expect([proxy.installed.length, one.problems()]).toEqual([1, []])
})

it("signs no name but a project's own", async () => {
  const { proxy, run, deploy } = await openHttps(['full'])
  proxy.extraNames = ['bank.test.internal']
  await deploy()
  expect(await run('https renew shop')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringContaining('asks for more or other than the names of shop'),
  })
  proxy.extraNames = []
  await deploy(['bank.test.internal'])
  expect((await run('https renew shop')).stdout).toContain('these are not the names of shop')
  expect(proxy.installed).toEqual([])
})

it.for(['kill', 'disconnect'] as const)(
  'one node checks a project at a time, and another takes over after a %s',
  async (failure) => {
    const { network, proxy, time, deploy } = await openHttps(['full', 'full', 'light'])
    proxy.isHanging = true
    await deploy()
    await time.pass(12_000)
    expect(proxy.visitors).toHaveLength(1)
    const first = network.nodes.find(({ id }) => id === proxy.visitors[0])!
    proxy.isHanging = false
    await time.during(Promise.resolve(first[failure]()))
    await time.until(() => expect(proxy.installed).toHaveLength(1))
    const other = network.nodes.find((node) => node !== first)!
    expect(proxy.visitors).toEqual([first.id, other.id])
  },
)
