import { readFile } from 'node:fs/promises'

/**
 * Returns the speed in Mbit/s of the interface that has the default route. It is undefined if there
 * is none or its driver names no speed, as with Wi-Fi and virtio.
 */
export async function readPortMbit(root = ''): Promise<number | undefined> {
  const read = (path: string): Promise<string> => readFile(root + path, 'latin1').catch(() => '')
  // The columns are the name, the destination, five others, and the mask.
  const [, name] = /^(\S+)\s+0{8}(?:\s+\S+){5}\s+0{8}\s/m.exec(await read('/proc/net/route')) ?? []
  const mbit = name === undefined ? 0 : Number(await read(`/sys/class/net/${name}/speed`))
  return mbit > 0 ? mbit : undefined
}
