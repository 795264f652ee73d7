import { execFileSync } from 'node:child_process'
import { openSync } from 'node:fs'
import type { DiskFault } from '../drill/sick/faults.ts'
import { ImageServer } from '../drill/sick/image-server.ts'
import { tellParent } from './parent.ts'

export interface ImageCommand {
  readonly fault: DiskFault | undefined
}

/** Sent once the image is mounted, and after each command. */
export interface ImageEvent {
  readonly type: 'ready'
}

/** Mounts a FUSE file over the image in the parent's mount namespace, and serves it. */
export async function runImageServer({ path }: { readonly path: string }): Promise<never> {
  // An exit would wait for the thread that reads /dev/fuse.
  process.once('disconnect', () => process.kill(process.pid, 'SIGKILL'))
  const [image, fuse] = [openSync(path, 'r+'), openSync('/dev/fuse', 'r+')]
  const mount = ['mount', '--internal-only', '--no-canonicalize', '--no-mtab', '-t', 'fuse']
  const options = ['-o', 'fd=3,rootmode=100000,user_id=0,group_id=0']
  const line = [`--mount=/proc/${process.ppid}/ns/mnt`, ...mount, ...options, 'drill', path]
  execFileSync('nsenter', line, { stdio: ['ignore', 'ignore', 'pipe', fuse] })
  const server = new ImageServer({ fuse, image })
  const tellReady = (): void => tellParent({ type: 'ready' } satisfies ImageEvent)
  process.on('message', ({ fault }: ImageCommand) => {
    server.setFault(fault)
    tellReady()
  })
  tellReady()
  return await server.serve()
}
