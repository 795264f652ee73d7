/** A Ceph cluster on loopback: one monitor and three file-backed OSDs, with default tuning. */
import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freePorts } from '@mycelium/test-support/member-process'
import { type Contender, type Site, SIZE_BYTES, startServer } from './contender.ts'

const OSDS = ['0', '1', '2']
const IMAGE = 'bench'
const STEP_MS_MAX = 180_000

const settings = (folder: string, fsid: string, monitor: string): string => `[global]
fsid = ${fsid}
mon host = ${monitor}
ms bind msgr1 = false
keyring = ${folder}/keyring
run dir = ${folder}
crash dir = ${folder}
log to file = false
mon cluster log to file = false
mon data = ${folder}/mon
mon data avail crit = 1
osd crush chooseleaf type = 0
osd crush update on start = false
osd pool default pg autoscale mode = off
# Else the client answers writes that no OSD has.
rbd cache = false
[osd]
public addr = 127.0.0.1
cluster addr = 127.0.0.1
osd data = ${folder}/osd.$id
bluestore block size = ${16 * SIZE_BYTES}
`

export async function startCeph(site: Site): Promise<Contender> {
  const { folder } = site
  const config = join(folder, 'ceph.conf')
  const options = { cwd: folder, env: { ...process.env, CEPH_CONF: config }, timeout: STEP_MS_MAX }
  const run = (program: string, ...args: string[]): Promise<{ stdout: string }> =>
    promisify(execFile)(program, args, options)
  const serve = (program: string, id: string): number =>
    startServer(site, [program, '--conf', config, '--foreground', '-i', id]).pid

  const [fsid, monitor] = [randomUUID(), `[v2:127.0.0.1:${(await freePorts(1)).join()}]`]
  await writeFile(config, settings(folder, fsid, monitor))
  await run('ceph-authtool', '--create-keyring', 'keyring')
  const rights = ['--cap', 'mon', 'allow *', '--cap', 'osd', 'allow *']
  for (const name of ['mon.', 'client.admin', ...OSDS.map((id) => `osd.${id}`)])
    await run('ceph-authtool', 'keyring', '--gen-key', '--name', name, ...rights)
  await run('monmaptool', '--create', '--fsid', fsid, '--addv', 'a', monitor, 'monmap')
  await run('osdmaptool', 'osdmap', '--createsimple', String(OSDS.length))
  await run('ceph-mon', '--mkfs', '-i', 'a', '--monmap', 'monmap', '--osdmap', 'osdmap')
  const pids = [serve('ceph-mon', 'a')]
  for (const id of OSDS) {
    await mkdir(join(folder, `osd.${id}`))
    await run('ceph-osd', '--mkfs', '-i', id, '--osd-uuid', randomUUID())
    pids.push(serve('ceph-osd', id))
  }
  await run('ceph', 'osd', 'pool', 'create', 'rbd', '32')
  // This keeps the pool from starting with only two OSDs.
  await run('ceph', 'osd', 'pool', 'set', 'rbd', 'min_size', String(OSDS.length))
  await run('rbd', 'create', '--size', `${SIZE_BYTES}B`, IMAGE)
  const [, , version] = (await run('ceph-osd', '--version')).stdout.split(' ')
  return { name: `Ceph ${version}`, pids, reach: { rbd: IMAGE, config } }
}
