/** Tests the guest's remedy for "port is already allocated" against its engine, run natively. */
import { readFile } from 'node:fs/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createProjectEngine } from '../../src/index.ts'
import { nativeEngineLack, startNativeEngine } from '../../src/testing.ts'
import { busyboxArchive, open, sourceOf } from './engine-kit.ts'

const lack = nativeEngineLack()
const PATIENCE = { timeout: 120_000, interval: 200 }

/** Wraps the runtime, so that the next start of `web` stands still once it has its ports. */
const STALL_A_START = String.raw`mv /usr/bin/crun /usr/bin/real-crun
grep -l '"com.docker.compose.service":"web"' /var/lib/docker/containers/*/config.v2.json |
  cut -d / -f 6 > /srv/web
cat > /usr/bin/crun <<'END'
#!/bin/sh
case " $* " in *" create "*" $(cat /srv/web) "*) mkdir /srv/stalled 2> /dev/null && sleep 1d; esac
exec /usr/bin/real-crun "$@"
END
chmod +x /usr/bin/crun`

/** Watches the log of the engine that runs, and starts the next one as the guest does. */
const SUPERVISE = `say() { :; }
dockerd() { command dockerd "$@"; }
pid=$(cat /run/dockerd.pid)
(tail -n +1 -f /run/log | watch_log) > /run/watched 2>&1 &
(while [ -e /proc/$pid ]; do sleep 0.2; done
  keep_running dockerd --config-file /run/daemon.json --pidfile /run/dockerd.pid \\
    -H unix:///run/docker.sock -H unix:///kit/docker.sock) > /dev/null 2>&1 &`

it.skipIf(lack)(
  `a container gets its ports again after a power failure in its start${lack}`,
  { timeout: 600_000 },
  async () => {
    const native = await startNativeEngine()
    const engine = createProjectEngine(native)
    onTestFinished(async () => {
      engine.close()
      await native.stop()
    })
    const shell = (script: string) => native.run('busybox', 'sh', '-c', script)
    const ports = [{ target: 80, published: '8080' }]
    const source = sourceOf({ web: { network_mode: 'bridge', ports } })
    await engine.apply({ ...source, archives: [await busyboxArchive()] }, { open })
    await shell(STALL_A_START)
    const restarted = engine.restart(['web']).catch(String)
    await expect.poll(() => shell('ls /srv'), PATIENCE).toContain('stalled')

    const taken = /8080 failed: port is already allocated/
    await expect(native.reboot()).rejects.toThrow(taken)
    await restarted
    expect(await engine.services()).toMatchObject([
      { state: 'exited', startError: expect.stringMatching(taken) },
    ])

    const script = new URL('../../../images/guest/compose/engine.sh', import.meta.url)
    await shell(`${await readFile(script, 'utf8')}\n${SUPERVISE}`)
    await vi.waitFor(() => native.run('sh', '/srv/mycelium/boot'), PATIENCE)
    const [web] = await engine.services()
    expect(web).toMatchObject({ state: 'running' })
    expect(web).not.toHaveProperty('startError')
    expect(await shell('cat /run/watched')).not.toContain('API listen')
  },
)
