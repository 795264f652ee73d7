/** Installs the CNI plugin and its configuration where the container runtime finds them. */
import { chmod, mkdir, readFile, readlink, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { replaceFile } from '@mycelium/disk'
import { CniSystemError } from './errors.ts'
import { SHIM } from './programs.ts'

const PLUGIN = 'mycelium'
/** A runtime uses the first configuration file in name order. */
const CONFIG_FILE = '05-mycelium.conflist'
const CONFIG = {
  cniVersion: '1.0.0',
  name: PLUGIN,
  plugins: [{ type: PLUGIN, capabilities: { portMappings: true } }],
}

export interface RuntimeFolders {
  readonly pluginFolder: string
  readonly configFolder: string
}

const holds = async (path: string, bytes: Buffer): Promise<boolean> =>
  (await readFile(path).catch(() => undefined))?.equals(bytes) ?? false

/** Installs the files. The configuration comes last, because it makes the kubelet report ready. */
export async function install(folders: RuntimeFolders, socket: string): Promise<void> {
  const { pluginFolder, configFolder } = folders
  const shim = await readFile(SHIM).catch((cause: unknown) => {
    throw new CniSystemError(`no shim at ${fileURLToPath(SHIM)}`, { cause })
  })
  for (const folder of [pluginFolder, configFolder]) await mkdir(folder, { recursive: true })
  const plugin = join(pluginFolder, PLUGIN)
  if (!(await holds(plugin, shim))) await replaceFile(plugin, shim)
  await chmod(plugin, 0o700)
  if ((await readlink(`${plugin}.sock`).catch(() => '')) !== socket) {
    await rm(`${plugin}.sock`, { force: true })
    await symlink(socket, `${plugin}.sock`)
  }
  // containerd calls `loopback` for every pod, and few machines have the standard plugins.
  await symlink(PLUGIN, join(pluginFolder, 'loopback')).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST') throw error
  })
  const [path, config] = [join(configFolder, CONFIG_FILE), Buffer.from(JSON.stringify(CONFIG))]
  if (!(await holds(path, config))) await replaceFile(path, config)
}

export async function uninstall({ pluginFolder, configFolder }: RuntimeFolders): Promise<void> {
  await rm(join(configFolder, CONFIG_FILE), { force: true })
  const isOurs = (await readlink(join(pluginFolder, 'loopback')).catch(() => '')) === PLUGIN
  for (const name of [PLUGIN, `${PLUGIN}.sock`, ...(isOurs ? ['loopback'] : [])])
    await rm(join(pluginFolder, name), { force: true })
}
