/** Tests the subnets of a project's networks with the guest's real engine. */
import { readFile } from 'node:fs/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createProjectEngine, type ProjectEngine, type ProjectSource } from '../../../src/index.ts'
import { type NativeEngine, nativeEngineLack, startNativeEngine } from '../../../src/testing.ts'
import { busyboxArchive, execute, open, sourceOf } from '../engine-kit.ts'

const lack = nativeEngineLack()
let native: NativeEngine
let engine: ProjectEngine

const web = {
  network_mode: undefined,
  networks: { default: null },
  volumes: [{ type: 'volume', target: '/data' }],
}
const shop = (reservedSubnets?: readonly string[]): ProjectSource =>
  sourceOf(
    { web },
    { model: { services: {}, networks: { default: { name: 'shop_default' } } }, reservedSubnets },
  )
const inside = async (...command: string[]): Promise<string> =>
  (await execute(engine, { service: 'web', command })).stdout

/** Reboots the engine with the settings that the guest's own script assembles. */
async function rebootAsGuest(): Promise<void> {
  const script = new URL('../../../../images/guest/compose/engine.sh', import.meta.url)
  const assemble = `${await readFile(script, 'utf8')}
    [ -e /srv/plain.json ] || cp /etc/docker/daemon.json /srv/plain.json
    cp /srv/plain.json /etc/docker/daemon.json
    keep_containers false
    # Only a guest has the wrapper of the runtime, which keeps its disk reserve.
    sed 's|/run/bin/crun|/usr/bin/crun|' /run/daemon.json > /etc/docker/daemon.json`
  await native.run('busybox', 'sh', '-c', assemble)
  await native.reboot()
}

describe.skipIf(lack)(`the subnets of a project${lack}`, { timeout: 300_000 }, () => {
  beforeAll(async () => {
    native = await startNativeEngine()
    engine = createProjectEngine(native)
    await engine.apply({ ...shop(), archives: [await busyboxArchive()] }, { open })
  }, 600_000)

  afterAll(async () => {
    engine.close()
    await native.stop()
  })

  it('stay as the engine chose them, until they are reserved; the volumes are kept', async () => {
    await inside('touch', '/data/kept')
    expect((await engine.apply(shop(['192.168.1.0/24']), { open })).changes).toEqual([])
    const source = shop(['172.18.0.0/24'])
    const line = 'network shop_default: leaves 172.18.0.0/16, and its services are replaced'
    expect((await engine.preview(source)).changes).toEqual([line])
    expect((await engine.apply(source, { open })).changes).toEqual([line, 'service web: replaced'])
    expect(await inside('sh', '-c', 'ip route; ls /data')).toMatch(/via 172\.19\.0\.1 .*kept/s)
    expect((await engine.preview(source)).changes).toEqual([])
  })

  it("name the remedy if the guest's system cannot move its default bridge", async () => {
    expect(await engine.prepareBridge(shop(['172.17.0.0/24']))).toEqual({
      line: expect.stringMatching(
        /172\.17\.0\.0\/16.*mycelium update shop --only system/,
      ) as string,
    })
  })

  it('include the default bridge, which moves at the next boot', async () => {
    await rebootAsGuest()
    const source = shop(['172.17.0.0/24', '172.18.0.0/24'])
    expect(await engine.prepareBridge(source)).toMatchObject({ to: '172.20.0.0/16' })
    await rebootAsGuest()
    expect(await engine.prepareBridge(source)).toBeUndefined()
    expect(await native.run('busybox', 'ip', 'route')).not.toMatch(/172\.1[78]\./)
    expect(await inside('ls', '/data')).toBe('kept\n')
  })
})
