/** Tests `failure_action: rollback` against the guest's engine, run natively. */
import { prepareContainerArchive } from '@mycelium/images'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createProjectEngine, type ProjectEngine, rollsBackOnFailure } from '../../../src/index.ts'
import { type NativeEngine, nativeEngineLack, startNativeEngine } from '../../../src/testing.ts'
import { read } from '../../read/folder-kit.ts'
import { busyboxArchive, execute, open, sourceOf } from '../engine-kit.ts'

const lack = nativeEngineLack()
const NGINX = `services:
  web:
    image: mycelium-nginx:1
    restart: always
    volumes: [./nginx.conf:/etc/nginx/nginx.conf:ro]
    healthcheck: {test: wget -qO- 127.0.0.1, interval: 1s}
    deploy:
      update_config: {order: start-first, failure_action: rollback, monitor: 1m30s}`
let native: NativeEngine
let engine: ProjectEngine

describe.skipIf(lack)(`a deploy that may fail${lack}`, { timeout: 300_000 }, () => {
  beforeAll(async () => {
    native = await startNativeEngine()
    engine = createProjectEngine(native)
    await native.load((await prepareContainerArchive('nginx')).archivePath)
  }, 600_000)
  afterAll(async () => {
    engine.close()
    await native.stop()
  })

  it('is found out and reverted if the configuration of nginx is broken', async () => {
    const deploy = async (statement: string): Promise<string[]> => {
      const config = `user root; events {} http { server { listen 80; ${statement} } }`
      const project = await read({ 'compose.yaml': NGINX, 'nginx.conf': config })
      expect(project.warnings).toContainEqual(
        expect.stringContaining('order: start-first is ignored'),
      )
      expect(rollsBackOnFailure(project.source.model)).toBe(true)
      await engine.apply(project.source, project)
      return await engine.awaitHealthy()
    }
    expect(await deploy('return 200 good;')).toEqual([])
    expect(await deploy('return 200 bad')).toEqual([
      expect.stringMatching(/^web: it keeps restarting/),
    ])
    expect((await engine.revert()).changes).toEqual([
      'file nginx.conf: restored',
      'service web: replaced',
    ])
    expect(await engine.awaitHealthy()).toEqual([])
    const command = ['wget', '-qO-', '127.0.0.1']
    expect((await execute(engine, { service: 'web', command })).stdout).toBe('good')
  })

  it('names each service that asks for a rollback and fails, without secrets', async () => {
    const deploy = { update_config: { failure_action: 'rollback', monitor: '1h0m0s' } }
    const test = ['CMD-SHELL', 'echo no entry; echo for $$A or $$DB_PASSWORD; false']
    const source = sourceOf(
      {
        sick: {
          deploy,
          environment: { A: '${PW}', DB_PASSWORD: 'written-in-the-file' },
          healthcheck: { test, interval: '1s', retries: 2 },
        },
        late: { deploy, command: ['sh', '-c', 'sleep 3; exit 3'] },
        once: { deploy, command: ['true'] },
        steady: { deploy: { update_config: { ...deploy.update_config, monitor: '1.5s' } } },
        other: { command: ['false'] },
      },
      { archives: [await busyboxArchive()], passwords: [{ name: 'PW', form: 'hex', length: 24 }] },
    )
    await engine.apply(source, { open })
    const sick = 'sick: its health check fails: no entry for *** or ***'
    expect(await engine.awaitHealthy()).toEqual(['late: it has exited with code 3', sick])
    await engine.stop(['late'])
    expect(await engine.awaitHealthy()).toEqual([sick])

    const plain = sourceOf({ other: { command: ['false'] } })
    await engine.apply(plain, { open })
    expect([rollsBackOnFailure(plain.model), await engine.awaitHealthy()]).toEqual([false, []])
  })
})
