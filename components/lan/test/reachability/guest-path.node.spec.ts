/** The path from a guest through a real gateway and passt. A namespace stands in for the guest. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { hasPasst } from '@mycelium/gateway'
import { ENGINE_PORT } from '@mycelium/images'
import type { NodeId } from '@mycelium/interface'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { macOf } from '../../src/core/networked-vm.ts'
import { someVm } from '../some-vm.ts'
import { Place } from './place.ts'

const [ROUTER, GUEST, SERVER] = ['10.77.0.1', '10.77.0.2', '192.168.1.1']
const VM = someVm({
  name: 'shop',
  network: { mac: macOf(GUEST), address: `${GUEST}/24`, router: ROUTER },
  gateways: ['gateway' as NodeId],
  privatePorts: [ENGINE_PORT],
})
const BYTES = 2_000_000
const PATIENCE = { timeout: 30_000 }

const mayRun = spawnSync('unshare', ['--net', 'ip', 'link']).status === 0 && hasPasst()
const NOT_TRIED = mayRun ? '' : ' (not tried: needs root, iproute2 and passt)'

describe.skipIf(!mayRun)(`a guest has DNS, a way out and its gateway's ports${NOT_TRIED}`, () => {
  const heard = new Set<string>()
  let [gateway, guest, server]: Place[] = []

  async function expectService(step: string): Promise<void> {
    await vi.waitFor(async () => {
      expect(await guest?.ask('resolve', 'wanted.test', ROUTER)).toEqual([SERVER])
    }, PATIENCE)
    const probes = [SERVER, ROUTER].map((host) => {
      return { protocol: 'tcp', host, port: 80, token: `${step} ${host}` } as const
    })
    await guest?.ask('probe', probes)
    await vi.waitFor(() => probes.forEach(({ token }) => expect(heard).toContain(token)), PATIENCE)
  }

  let links = ''
  beforeAll(async () => {
    links = mkdtempSync(join(tmpdir(), 'guest-path-'))
    ;[gateway, guest, server] = [new Place(heard), new Place(heard), new Place(heard)]
    await server.ready
    await gateway.run(
      'ip link set lo up',
      `ip link add eth0 up type veth peer name eth0 netns ${server.namespace}`,
      'ip addr add 192.168.1.2/24 dev eth0',
    )
    await server.run('ip link set eth0 up', `ip addr add ${SERVER}/24 dev eth0`)
    await Promise.all([gateway.ask('join', 'gateway', links), guest.ask('join', 'shop', links)])
    await gateway.ask('serveVms', [VM], { publications: [] })
    await gateway.ask('answerNames', SERVER)
    await Promise.all([gateway, server].map((one) => one.ask('listen', [80])))
    await guest.ask('plugIn', 'shop')
    await guest.run(
      `ip link set eth0 address ${macOf(GUEST)}`,
      `ip addr add ${GUEST}/24 dev eth0`,
      `ip route add default via ${ROUTER}`,
    )
  })
  afterAll(async () => {
    await Promise.all([gateway, guest, server].map(async (one) => one?.end()))
    rmSync(links, { recursive: true })
  })

  it('if the address changes before its first frame, as under udev', async () => {
    await gateway?.run('ip link set mycelium0 address 02:00:00:00:00:97')
    await guest?.run('ip neighbour flush dev eth0')
    await expectService('first')
    expect(await guest?.run(`ip neighbour show ${ROUTER}`)).toContain(macOf(ROUTER))
  })

  it('if the address changes later', async () => {
    await gateway?.run('ip link set mycelium0 address 02:00:00:00:00:98')
    await expectService('later')
  })

  it("if it has learned the interface's own address from an earlier release", async () => {
    await gateway?.run('ip link set mycelium0 address 02:00:00:00:00:99')
    await guest?.run(`ip neighbour replace ${ROUTER} lladdr 02:00:00:00:00:99 dev eth0`)
    await expectService('cached')
  })

  it('and gets a long response intact after it has closed its half of the connection', async () => {
    const port = await server?.ask('respond', { bytes: BYTES, after: 'data' })
    const whole = { bytes: BYTES, isIntact: true }
    expect(await guest?.ask('download', SERVER, port ?? 0)).toEqual(whole)
  })

  if (shortOrLong(false, true)) {
    it('and no wrong byte from a server that responds only after that', async () => {
      const port = await server?.ask('respond', { bytes: BYTES, after: 'end' })
      const got = await guest?.ask('download', SERVER, port ?? 0)
      expect(got?.isIntact).toBe(true)
      expect(got?.bytes).toBeGreaterThan(0)
      if (got?.bytes !== BYTES) expect(got?.error).toBe('ECONNRESET')
    })
  }

  it("and doctor's packets take the same path", async () => {
    const path = process.env['PATH'] ?? ''
    expect(await gateway?.ask('checkGuestPath', path)).toEqual({ hasInterface: true })
    expect(await gateway?.run('ip link')).not.toContain('myc-doctor')
  })

  it('unless another gateway has the same address, which the later one reports', async () => {
    const message = expect.stringContaining(`earlier has the address ${ROUTER} too`) as string
    const faults = await gateway?.ask('faultsBeside', 'earlier' as NodeId)
    expect(faults).toMatchObject([{ name: 'gateway-conflict', message }])
    expect(await gateway?.ask('faultsBeside', 'later' as NodeId)).toEqual([])
  })

  it('unless passt cannot start, which doctor and the gateway report', async () => {
    expect(await gateway?.ask('faults')).toEqual([])
    const refusal = 'Failed to sandbox process'
    const script = `#!/bin/sh\necho ${refusal} >&2\nexit 1\n`
    writeFileSync(join(links, 'passt'), script, { mode: 0o755 })
    expect(await gateway?.ask('checkGuestPath', links)).toMatchObject({
      hasInterface: true,
      failure: { message: `passt does not start: ${refusal}` },
    })
    await gateway?.ask('restartPasst')
    const fault = { name: 'passt-failed', message: expect.stringContaining(refusal) as string }
    await expect.poll(() => gateway?.ask('faults'), PATIENCE).toMatchObject([fault])
  })
})
