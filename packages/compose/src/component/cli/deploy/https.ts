/** Asks the node about HTTPS for a deploy, and describes the routes in its plan. */
import { clientOf, codeOf, NotReadyError } from '@mycelium/component'
import { type CommandContext, pathsOf } from '@mycelium/component/cli'
import type { HttpsRequest } from '../../../core/https/plan-site.ts'
import { urlOf } from '../../../core/model/site.ts'
import type { ProjectSource } from '../../../core/model/project-source.ts'
import type { ReadProjectInit } from '../../../read/read-init.ts'
import { PROJECT_COMMANDS } from '../../commands.ts'
import { rows } from './lines.ts'
import type { ProjectOptions } from './options.ts'

export function httpsWishOf(options: ProjectOptions): HttpsRequest {
  return { routes: options.https === false ? [] : options.https, isPublic: options.public }
}

export function httpsFinder(
  options: ProjectOptions,
  { signal }: CommandContext,
): NonNullable<ReadProjectInit['findHttps']> {
  const { namespace } = options
  const init = { paths: pathsOf(options), signal }
  return (name) =>
    clientOf(PROJECT_COMMANDS)('project.https', { name, namespace }, init).catch(
      (cause: unknown) => {
        const isOld = String(cause).includes('there is no command')
        if (isOld && options.https)
          throw new NotReadyError('the daemon is too old for --https', { fix: 'update it', cause })
        // A plan needs no node.
        if (isOld || codeOf(cause) === 'ERR_NODE_NOT_RUNNING') return undefined
        throw cause
      },
    )
}

export function httpsLines({ https }: ProjectSource): string[] {
  if (https === undefined) return []
  const { routes, choice, domain, isPassedThrough } = https
  const fromNetwork = "devices must trust the network's CA (mycelium https ca); many apps cannot"
  return rows('https', [
    ...routes.map((route) => `${urlOf(route)} leads to ${route.service}:${route.port}`),
    choice.isPublic
      ? 'public: it also answers the Internet, through an edge or a router that forwards port 443'
      : `for the LAN and the VPN only${domain ? '; --public opens it' : ''}`,
    ...(isPassedThrough ? ['the project ends TLS itself, with its own certificates'] : []),
    ...(isPassedThrough || domain ? [] : [fromNetwork]),
  ])
}
