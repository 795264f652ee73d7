/** Tests the guest's remedy for "task already exists" against the guest's engine, run natively. */
import { readFile } from 'node:fs/promises'
import { expect, it, onTestFinished } from 'vitest'
import { createProjectEngine } from '../../src/index.ts'
import { nativeEngineLack, startNativeEngine } from '../../src/testing.ts'
import { busyboxArchive, execute, open, sourceOf } from './engine-kit.ts'

const lack = nativeEngineLack()
const PATIENCE = { timeout: 120_000, interval: 200 }

/**
 * Wraps the runtime, so that the shim which deletes the task of `web` stands still until the engine
 * has given up on it. The shim then finishes, as it does after a stall of the whole guest.
 */
const STALL_A_SHIM = String.raw`mv /usr/bin/crun /usr/bin/real-crun
grep -l '"com.docker.compose.service":"web"' /var/lib/docker/containers/*/config.v2.json |
  cut -d / -f 6 > /run/web
cat > /usr/bin/crun <<'END'
#!/bin/sh
case " $* " in *" delete $(cat /run/web) "*) mkdir /run/stalled 2> /dev/null && {
  kill -STOP $PPID
  (until grep -q 'failed to delete container' /run/log; do sleep 0.2; done
    kill -CONT $PPID) > /dev/null 2>&1 &
} esac
exec /usr/bin/real-crun "$@"
END
chmod +x /usr/bin/crun`

it.skipIf(lack)(
  `a container starts again after a stall has left its task behind${lack}`,
  { timeout: 600_000 },
  async () => {
    const native = await startNativeEngine()
    const engine = createProjectEngine(native)
    onTestFinished(async () => {
      engine.close()
      await native.stop()
    })
    const shell = (script: string) => native.run('busybox', 'sh', '-c', script)
    const command = ['sh', '-c', 'until rm /signals/end 2> /dev/null; do sleep 0.1; done']
    const volumes = [{ type: 'bind', source: '/srv', target: '/signals' }]
    const source = sourceOf({ web: { command, volumes, restart: 'always' }, other: {} })
    await engine.apply({ ...source, archives: [await busyboxArchive()] }, { open })
    const inOther = (script: string) =>
      execute(engine, { service: 'other', command: ['sh', '-c', script] })
    await inOther(': > /dev/shm/kept')
    await shell(STALL_A_SHIM)
    await shell(': > /srv/end')

    const errors = () => shell('grep level=error /run/log || :')
    const stale = /task [0-9a-f]{64}: already exists/
    await expect.poll(errors, PATIENCE).toMatch(stale)
    await expect(engine.start(['web'])).rejects.toThrow(stale)

    const script = new URL('../../../images/guest/compose/engine.sh', import.meta.url)
    await shell(`${await readFile(script, 'utf8')}
      (tail -n +1 -f /run/log | watch_log) > /run/watched 2>&1 &`)
    const inWeb = () => execute(engine, { service: 'web', command: ['true'] }).catch(String)
    await expect.poll(inWeb, PATIENCE).toMatchObject({ code: 0 })
    expect(await shell('cat /run/watched')).toContain('level=error')
    expect(await inOther('test -e /dev/shm/kept')).toMatchObject({ code: 0 })
  },
)
