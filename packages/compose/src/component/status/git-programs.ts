/** Finds the full nodes that cannot fetch a repository. Any of them may have to follow one. */
import type { Offer } from '@mycelium/component'
import { findProgram } from '@mycelium/interface/system'
import { parseRepositoryUrl } from '../../core/git/address.ts'
import type { Context } from '../context.ts'

const SERVICE = 'mycelium-git'
/** The programs that a fetch runs, with their Debian packages. */
const PACKAGES = { git: 'git', ssh: 'openssh-client' }

/** Returns the offer by which a full node says which programs it lacks, if it lacks any. */
export function lackingProgramOffers(): Offer[] {
  const lacks = Object.keys(PACKAGES).filter((program) => findProgram(program) === undefined)
  return lacks.length > 0 ? [{ service: SERVICE, details: { lacks } }] : []
}

/** Lists the programs that this URL needs and that nodes lack, with those nodes. */
export function lackingPrograms({ directory }: Pick<Context, 'directory'>, url: string) {
  const address = parseRepositoryUrl(url)
  const isSsh = typeof address !== 'string' && address.protocol === 'ssh'
  const offers = directory.offersOf(SERVICE)
  return Object.entries(PACKAGES).flatMap(([program, debianPackage]) => {
    const nodes = offers.flatMap((one) =>
      one.details?.['lacks']?.includes(program) ? one.node : [],
    )
    const isNeeded = program === 'git' || isSsh
    return isNeeded && nodes.length > 0 ? { program, debianPackage, nodes: nodes.join(', ') } : []
  })
}
