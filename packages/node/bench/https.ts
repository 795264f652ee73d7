/**
 * Measures HTTPS through the shared address, beside the same project at an address of its own. The
 * client is curl, and the project is nginx behind its HAProxy.
 */
import { execFile } from 'node:child_process'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { PROXY_IMAGE } from '@mycelium/compose/testing'
import { type DrillLan, SHOP } from '@mycelium/drills/testing'
import { prepareContainerArchive, prepareProxyArchive } from '@mycelium/images'
import { figure, type LanFiles, onLan } from './lan/kit.ts'

const ROUNDS = 12
const CLIENTS = 16
const FILE_MEBIBYTES = 8
const PARALLEL = ['--parallel', '--parallel-immediate', '--parallel-max', `${CLIENTS}`]

const LOADS = [
  { name: `requests on ${CLIENTS} connections`, unit: '1/s', count: 800, options: PARALLEL },
  {
    name: 'new connections of one client',
    unit: '1/s',
    count: 20,
    options: ['-HConnection: close'],
  },
  { name: 'a download', unit: 'MiB/s', count: FILE_MEBIBYTES, options: [], path: 'file' },
]

const COMPOSE = `services:
  web:
    image: mycelium-nginx:1
    ports: ["8080:80"]
    volumes: ["./file:/usr/share/nginx/html/file:ro"]
`

async function compare(
  { laptop, nodes }: DrillLan,
  mode: string,
  caFile: string,
): Promise<object[]> {
  const {
    vms: [own],
    shared,
  } = await nodes[0].command('house.list', {})
  const figures: object[] = []
  for (const { name, unit, count, options, path = `?[1-${count}]` } of LOADS) {
    const rateAt = async (address: string | undefined): Promise<number> => {
      const [program = '', ...args] = [
        ...[...laptop.prefix, 'curl', '-sSf', '--fail-early', '--http1.1', '--noproxy', '*'],
        ...['--cacert', caFile, '--connect-to', `::${address}:`, '-o/dev/null', ...options],
        `https://${own?.names[0]}/${path}`,
      ]
      const startedAt = performance.now()
      await promisify(execFile)(program, args)
      return (count * 1_000) / (performance.now() - startedAt)
    }
    await rateAt(own?.address) // the emulator translates the code once
    const [ours, peer]: [number[], number[]] = [[], []]
    for (let round = 0; round < ROUNDS; round++) {
      // The order alternates, because the guest gets faster while it warms up.
      if (round % 2 === 0) ours.push(await rateAt(shared?.address))
      peer.push(await rateAt(own?.address))
      if (round % 2 === 1) ours.push(await rateAt(shared?.address))
    }
    figures.push(figure(`${mode}: ${name}`, unit, ours, 'its own address', peer))
  }
  return figures
}

async function measure(lan: DrillLan, files: LanFiles): Promise<object[]> {
  const [node] = lan.nodes
  const [folder, caFile] = [join(files.folder, SHOP), join(files.folder, 'ca.pem')]
  await mkdir(folder)
  await writeFile(join(folder, 'compose.yaml'), COMPOSE)
  await writeFile(join(folder, 'file'), Buffer.alloc(FILE_MEBIBYTES * 2 ** 20))
  await prepareProxyArchive(PROXY_IMAGE)
  const { archivePath } = await prepareContainerArchive('nginx')
  const deploy = ['deploy', folder, '--archive', archivePath, '--https', '80', '--cpus', '1']
  await node.type([...deploy, '--survive', 'memory', '--standbys', '0'])
  await writeFile(caFile, await node.type(['https', 'ca']))
  const unprotected = await compare(lan, 'unprotected', caFile)
  await node.type([...deploy, '--standbys', '1'])
  await lan.waitProtected(SHOP)
  return [...unprotected, ...(await compare(lan, 'protected', caFile))]
}

export async function bench(): Promise<readonly object[]> {
  return await onLan(measure)
}
