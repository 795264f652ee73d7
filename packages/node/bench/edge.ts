/**
 * Measures a download through the edge, beside one from the project's own address. Each link of the
 * edge, and that of the client at home, carries 100 Mbit/s without added delay. The client is curl,
 * and the project is nginx behind its HAProxy.
 */
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { PROXY_IMAGE } from '@mycelium/compose/testing'
import { prepareContainerArchive, prepareProxyArchive } from '@mycelium/images'
import { Homes, MEGABITS, type Place, runAt, SERVER } from '../test/homes-kit.ts'
import { figure, interruption } from './lan/kit.ts'

const ROUNDS = 10
const FILE_MEBIBYTES = 16

const COMPOSE = `services:
  web:
    image: mycelium-nginx:1
    ports: ["8080:80"]
    volumes: ["./file:/usr/share/nginx/html/file:ro"]
`

async function measure(homes: Homes, folder: string): Promise<object[]> {
  const { ann, laptop, visitor } = homes
  const [project, caFile] = [join(folder, 'shop'), join(folder, 'ca.pem')]
  await homes.formWithEdge()
  writeFileSync(caFile, await homes.setDomain())
  mkdirSync(project)
  writeFileSync(join(project, 'compose.yaml'), COMPOSE)
  writeFileSync(join(project, 'file'), Buffer.alloc(FILE_MEBIBYTES * 2 ** 20))
  const { archivePath } = await prepareContainerArchive('nginx')
  const site = ['--archive', archivePath, '--https', '80', '--public', '--require', 'ann']
  await ann.type([
    'deploy',
    project,
    ...site,
    '--cpus',
    '1',
    '--survive',
    'memory',
    '--standbys',
    '0',
  ])
  await laptop.limitInput?.(MEGABITS)
  const [own] = (await ann.command('house.list', {})).vms
  const rateAt = async (client: Place, address: string | undefined): Promise<number> => {
    const route = ['--noproxy', '*', '--cacert', caFile, '--connect-to', `::${address}:`]
    const curl = ['curl', '-sSf', '-m300', '--http1.1', '-o/dev/null', '-w%{speed_download}']
    return (
      Number(await runAt(client, ...curl, ...route, 'https://shop.example.test/file')) / 2 ** 20
    )
  }
  // This also lets the emulator translate the code.
  await homes.until('the first download', () => rateAt(visitor, SERVER))
  const [ours, peer]: [number[], number[]] = [[], []]
  for (let round = 0; round < ROUNDS; round++) {
    // The order alternates, because the guest gets faster while it warms up.
    if (round % 2 === 0) ours.push(await rateAt(visitor, SERVER))
    peer.push(await rateAt(laptop, own?.address))
    if (round % 2 === 1) ours.push(await rateAt(visitor, SERVER))
  }
  return [figure('a download through the edge', 'MiB/s', ours, 'its own address', peer)]
}

export async function bench(): Promise<readonly object[]> {
  // The nodes are started from `process.argv[1]`.
  process.argv[1] = fileURLToPath(new URL('../dist/bin.js', import.meta.url))
  const signal = interruption()
  await prepareProxyArchive(PROXY_IMAGE, { signal })
  const folder = mkdtempSync(join(tmpdir(), 'bench-edge-'))
  chmodSync(folder, 0o711) // QEMU runs as another user
  try {
    await using homes = await Homes.create({ folder, signal, note: console.error })
    return await measure(homes, folder)
  } finally {
    rmSync(folder, { recursive: true })
  }
}
