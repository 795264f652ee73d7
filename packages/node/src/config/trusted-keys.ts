import type { Paths, TrustedKeys } from '@mycelium/component'
import { readConfigFolder } from './config-files.ts'
import { configIn, environmentSources } from './config.ts'

/**
 * Reads the keys that this machine trusts. It looks at no other setting, since an installed program
 * may not know all those of the release that it launches.
 */
export async function trustedKeysOf({ configFolder }: Paths): Promise<TrustedKeys> {
  const sources = [...(await readConfigFolder(configFolder)), ...environmentSources(process.env)]
  const config = configIn(sources, ['releaseKeys', 'releaseSignatures'])
  return { keys: config.releaseKeys, needed: config.releaseSignatures }
}
