import { mkdtemp, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type DebianServers,
  debianSources,
  serversOfMirror,
  serversOfTargets,
  serversOfTemplate,
} from '../core/debian-sources.ts'
import { GuestImageError } from '../errors.ts'
import { type AptDownloads, createAptDownloads } from '../guest/apt.ts'
import { exists } from '../guest/cache.ts'
import { type BuildContext, unpackPackages } from '../guest/build-context.ts'
import { runTool } from '../guest/tools.ts'

/** The required files, by the Debian or Ubuntu package that contains them. */
const FILES = {
  'debian-archive-keyring': '/usr/share/keyrings/debian-archive-keyring.gpg',
  'python-apt-common': '/usr/share/python-apt/templates/Debian.info',
} as const

/**
 * Creates a downloader for Debian 13 and its security updates. It fetches nothing until first used.
 */
export function createDebianDownloads(build: BuildContext): AptDownloads {
  return createAptDownloads(build.cache, build.names.architecture, {
    ...build.init,
    sources: async (folder) => {
      const servers = await findServers(folder, build)
      return debianSources(servers, await fileOf('debian-archive-keyring', folder, build))
    },
  })
}

async function findServers(folder: string, build: BuildContext): Promise<DebianServers> {
  const mirror = process.env['DEBIAN_MIRROR'] ?? ''
  if (mirror !== '') return serversOfMirror(mirror)
  const format = ['--no-release-info', '--format', '$(RELEASE) $(COMPONENT) $(REPO_URI)']
  const { output } = await runTool('apt-get', ['indextargets', ...format], build.init)
  const servers =
    serversOfTargets(output) ??
    serversOfTemplate(await readFile(await fileOf('python-apt-common', folder, build), 'utf8'))
  if (servers) return servers
  throw new GuestImageError({
    reason: 'apt knows no server of Debian',
    fix: 'set DEBIAN_MIRROR to the address of one',
  })
}

/** Returns the installed file, or downloads it from this machine's distribution, which signs it. */
async function fileOf(
  name: keyof typeof FILES,
  folder: string,
  build: BuildContext,
): Promise<string> {
  if (await exists(FILES[name])) return FILES[name]
  const own = await mkdtemp(join(folder, name))
  const { files } = await build.apt.download(name, own, () => [[name]])
  await unpackPackages(files, own, build)
  return join(own, FILES[name])
}
