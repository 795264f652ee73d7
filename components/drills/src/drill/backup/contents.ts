/** The data that `drill backup` writes, loses and compares. */
import { hash, randomBytes } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { DrillNode } from '../drill-node.ts'
import { NbdDisk } from '../nbd-disk.ts'
import type { DrillLan } from '../project/lan.ts'
import { prepareShop } from '../project/shop.ts'

const MEBIBYTE = 2 ** 20
const VOLUME = { name: 'ledger', sizeBytes: 64 * MEBIBYTE, encrypt: true } as const
const BOOT_MS_MAX = 600_000
const PROJECT = 'notes'
const COMPOSE = `services:
  web:
    image: mycelium-redis:1
    command: httpd -f -h /pages
    stop_signal: SIGKILL
    ports: ["80:80"]
    volumes: ["pages:/pages"]
volumes:
  pages:
`

export interface Content {
  /** What it is, for messages. */
  readonly what: string
  /** Adds random data. */
  write(node: DrillNode, mebibytes: number): Promise<void>
  /** Describes all that a recovery must bring back. */
  read(node: DrillNode): Promise<string>
}

export async function createVolume(at: DrillNode): Promise<Content> {
  const { name, sizeBytes } = VOLUME
  await at.command('volume.create', VOLUME)
  const using = async <Result>(
    node: DrillNode,
    work: (disk: NbdDisk) => Promise<Result>,
  ): Promise<Result> => {
    const disk = new NbdDisk(await node.command('volume.attach', { name }))
    try {
      return await work(disk)
    } finally {
      disk.close()
      await node.command('volume.detach', { name })
    }
  }
  let end = 0
  return {
    what: `the encrypted volume ${name}`,
    write: (node, mebibytes) =>
      using(node, async (disk) => {
        // The gaps stay empty.
        for (let count = 0; count < mebibytes; count++, end += 2 * MEBIBYTE)
          await disk.write(end, randomBytes(MEBIBYTE))
        await disk.flush()
      }),
    read: (node) =>
      using(node, async (disk) => {
        const sums: string[] = []
        for (let at = 0; at < sizeBytes; at += MEBIBYTE)
          sums.push(hash('sha256', await disk.read(at, MEBIBYTE)))
        const { isEncrypted } = await node.command('volume.show', { name })
        return `${hash('sha256', sums.join())}, ${isEncrypted ? 'encrypted' : 'not encrypted'}`
      }),
  }
}

export async function createProject(
  lan: DrillLan,
  { folder, signal }: { readonly folder: string; readonly signal: AbortSignal },
): Promise<Content> {
  const source = join(folder, PROJECT)
  await mkdir(source)
  await writeFile(join(source, 'compose.yaml'), COMPOSE)
  const archivePath = await prepareShop({ signal, onProgress: () => {} })
  await lan.nodes[0].type([
    'deploy',
    source,
    '--archive',
    archivePath,
    '--disk',
    '1g',
    '--memory',
    '512',
    '--yes',
  ])
  const inside = (node: DrillNode, script: string, ...args: string[]): Promise<string> =>
    node.type(['exec', PROJECT, 'web', 'sh', '-c', script, ...args])
  return {
    what: `the project ${PROJECT}`,
    write: async (node, mebibytes) =>
      void (await inside(
        node,
        'head -c "$0" /dev/urandom >> /pages/index.html',
        `${mebibytes * MEBIBYTE}`,
      )),
    read: async (node) => {
      let sum = ''
      const check = () =>
        inside(node, 'sha256sum /pages/index.html').then((said) => void (sum = said.trim()), String)
      await lan.formation.wait(check, `the boot of ${PROJECT}`, BOOT_MS_MAX)
      const { address, ports } =
        (await node.command('house.list', {})).vms.find(({ vm }) => vm === PROJECT) ?? {}
      return `${sum} at ${address}, ports ${ports?.join()}`
    },
  }
}
