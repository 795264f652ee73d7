/** Reads mounts, devices and processes from the kernel, because our own records could be stale. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import type { MountFiles } from './mount-files.ts'

/** Returns a file's text, or an empty string if it is missing or has just disappeared. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8').trim()
  } catch {
    return ''
  }
}

const blockDevices = (): string[] => (existsSync('/sys/block') ? readdirSync('/sys/block') : [])

/** Lists the mounts, newest first. */
export function mounts(): { readonly source: string; readonly target: string }[] {
  const unescape = (field: string): string =>
    field.replaceAll(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)))
  return textOf('/proc/self/mounts')
    .split('\n')
    .map((line) => line.split(' ').map(unescape))
    .map(([source = '', target = '']) => ({ source, target }))
    .reverse()
}

export const freeNbdDevice = (): string | undefined =>
  blockDevices().find(
    (name) =>
      /^nbd\d+$/.test(name) && existsSync(`/dev/${name}`) && !existsSync(`/sys/block/${name}/pid`),
  )

/** Returns a string that differs for each connection of an nbd device. */
export const connectionOf = (name: string): string => `${name} ${textOf(`/sys/block/${name}/pid`)}`

export function deviceOf(files: MountFiles): string | undefined {
  const name = blockDevices().find(
    (one) =>
      textOf(`/sys/block/${one}/loop/backing_file`) === files.disk ||
      connectionOf(one) === textOf(files.device),
  )
  return name && `/dev/${name}`
}

export interface RelayInit {
  readonly folder: string
  /** The daemon's admin socket. */
  readonly daemon: string
  readonly name: string
  readonly resume: number
  readonly bytes: number
  /** The command that prints which program should replace the relay after an upgrade. */
  readonly successor?: readonly string[] | undefined
}

/** Returns the arguments of a relay. Later releases must take them, as its successor gets them. */
export function relayArguments(init: RelayInit): string[] {
  const { daemon, name, resume, bytes, successor = [] } = init
  const given = Object.entries({ daemon, name, resume, bytes })
  return [
    ...relayWords(init),
    ...given.map(([key, value]) => `--${key}=${value}`),
    ...successor.map((word) => `--successor=${word}`),
  ]
}

/** Returns the command-line arguments that identify the relay of this mount. */
const relayWords = ({ folder }: Pick<MountFiles, 'folder'>): string[] => [
  'internal',
  'volume-relay',
  '--folder',
  folder,
]

/** The ids of the processes that were started as the relay of this mount. */
export function relaysOf(files: MountFiles): number[] {
  const words = `\0${relayWords(files).join('\0')}\0`
  return readdirSync('/proc')
    .filter((pid) => /^\d+$/.test(pid) && textOf(`/proc/${pid}/cmdline`).includes(words))
    .map(Number)
}
