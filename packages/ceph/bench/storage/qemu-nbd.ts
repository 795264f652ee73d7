/** Runs qemu-nbd as a contender of the storage benchmark. */
import { access, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Contender, type Site, SIZE_BYTES, startServer } from './contender.ts'

export async function startQemuNbd(site: Site, cache: 'none' | 'writeback'): Promise<Contender> {
  const [image, socket] = [join(site.folder, 'image'), join(site.folder, 'nbd')]
  await writeFile(image, '')
  await truncate(image, SIZE_BYTES)
  const options = ['--persistent', '--shared=0', '--format=raw', `--cache=${cache}`]
  const server = startServer(site, ['qemu-nbd', ...options, `--socket=${socket}`, image])
  await server.untilReady(() => access(socket))
  const reach = { nbd: `nbd+unix:///?socket=${socket}` }
  return { name: `qemu-nbd --cache=${cache}`, pids: [server.pid], reach }
}
