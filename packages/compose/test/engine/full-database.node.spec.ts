/** PostgreSQL fills the file system of the guest's engine, run natively, and gets its rows back. */
import { Readable } from 'node:stream'
import { prepareContainerArchive } from '@mycelium/images'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { ProjectSource } from '../../src/core/model/project-source.ts'
import { createProjectEngine, type Execution } from '../../src/index.ts'
import { nativeEngineLack, startNativeEngine } from '../../src/testing.ts'
import { useSharedState } from '../component/projects-kit.ts'
import { startCommands } from './command-kit.ts'
import { execute, open, sourceOf } from './engine-kit.ts'

const lack = nativeEngineLack() || (IS_LONG_FORM ? '' : ' (only in the long form)')
const WAITING = { timeout: 300_000, interval: 500 }
const BATCH_ROWS = 1_000
/** Each batch takes a segment of 16 MiB in the write-ahead log. */
const BATCH = `insert into rows (text) select md5(n::text) from generate_series(1, ${BATCH_ROWS}) n;
select pg_switch_wal();\n`

/** A database that keeps its whole log, as one does whose archiving has stalled. */
function shop(image: string, volume: string): ProjectSource {
  const db = {
    ...{ image, network_mode: undefined, networks: { default: {} } },
    command: ['postgres', '-c', 'wal_keep_size=100GB', '-c', 'restart_after_crash=off'],
    environment: { POSTGRES_PASSWORD: '${POSTGRES_PASSWORD}' },
    volumes: [{ type: 'volume', source: volume, target: '/var/lib/postgresql' }],
  }
  const passwords = [{ name: 'POSTGRES_PASSWORD', form: 'hex', length: 8 }] as const
  return sourceOf({ db }, { passwords, model: { services: {}, volumes: { [volume]: {} } } })
}

async function outputOf({ output }: Execution): Promise<string> {
  let text = ''
  for await (const { bytes } of output) text += Buffer.from(bytes).toString()
  return text
}

describe.skipIf(lack)(`a database on a full disk${lack}`, { timeout: 1_200_000 }, () => {
  useSharedState()

  it('has every row after the disk has grown, and so has its copy', async () => {
    const { archivePath, tag } = await prepareContainerArchive('postgres')
    const native = await startNativeEngine()
    const engine = createProjectEngine(native)
    onTestFinished(async () => {
      engine.close()
      await native.stop()
    })
    const resize = (size: string): Promise<string> =>
      native.run('busybox', 'mount', '-t', 'tmpfs', '-o', `remount,size=${size}`, 'tmpfs', '/srv')
    const query = (sql: string): Promise<string> =>
      vi.waitFor(async () => {
        const done = await execute(engine, { service: 'db', command: ['psql', '-Atc', sql] })
        expect(done.code, done.stderr).toBe(0)
        return done.stdout.trim()
      }, WAITING)
    await native.load(archivePath)
    await resize('200m')
    await engine.apply(shop(tag, 'data'), { open })
    await query('create table rows (id serial primary key, text text)')

    const command = ['sh', '-c', 'PGPASSWORD=$POSTGRES_PASSWORD psql -h db -At']
    const stdin = Readable.from([Buffer.from(BATCH.repeat(20))])
    const said = await engine.withOneOff({ service: 'db', command, stdin }, outputOf)
    const rows = (said.match(/^INSERT /gm)?.length ?? 0) * BATCH_ROWS
    expect(rows, said).toBeGreaterThan(0)
    expect(rows, said).toBeLessThan(20 * BATCH_ROWS)
    await vi.waitFor(
      async () => expect((await engine.services())[0]?.state).toBe('exited'),
      WAITING,
    )

    const lines: string[] = []
    for await (const { line } of engine.logs()) lines.push(line)
    expect(lines.join('\n')).toMatch(/PANIC: .*No space left/)

    const { local, mycelium } = await startCommands(native)
    await mycelium('cp', 'shop/volume/data:/', local('copy'))
    await resize('1g')
    const count = `select count(*) from rows where id <= ${rows}
      and text = md5(((id - 1) % ${BATCH_ROWS} + 1)::text)`
    await engine.apply(shop(tag, 'data'), { open })
    expect(await query(count)).toBe(`${rows}`)

    await engine.apply({ ...shop(tag, 'restored'), isStartDeferred: true }, { open })
    await mycelium('cp', `${local('copy')}/.`, 'shop/volume/restored:/')
    await engine.start([])
    expect(await query(count)).toBe(`${rows}`)
    console.log(`both databases have all ${rows} acknowledged rows`)
  })
})
