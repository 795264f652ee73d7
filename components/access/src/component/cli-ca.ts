/** Implements the commands for the network's CA. */
import { type ResultOf, UsageError } from '@mycelium/component'
import { type CommandAction, confirm, type PlainLines } from '@mycelium/component/cli'
import { toDo } from '@mycelium/interface/errors'
import { type Commands, runCommand } from './commands.ts'

const CONSEQUENCES = [
  "Replacing the network's CA has these effects:",
  '  All logins, invitations, codes, API keys and passwords end. mycelium ca renewals lists them.',
  '  People, their roles, SSH keys, passkeys and VPN devices stay.',
  '  The SSH host key changes, and SSH sessions end.',
  '  The web page and the .local names of projects get new certificates.',
  '  Devices trust the old CA until you remove it from them.',
]

export const showCa: CommandAction<{ readonly pem?: boolean }> = async (options, context) => {
  const ca = await runCommand('ca.show', {}, context)
  if (options.pem)
    return context.result('mycelium.ca.show/1', ca, () => ca.certificate.trim().split('\n'))
  const limits = ca.hasIntermediate
    ? 'It can vouch only for private addresses and for names in .local and .internal.'
    : 'Some clients let it vouch for any site. To get one that cannot: mycelium ca replace'
  const hint = 'To save its certificate: mycelium ca --pem > ca.crt'
  const lines = [ca.name, `SHA-256 ${ca.fingerprint}`, context.typed(limits), context.typed(hint)]
  context.result('mycelium.ca.show/1', ca, () => lines)
}

export const replaceCa: CommandAction<{ readonly yes?: boolean }> = async (options, context) => {
  // This fails before the question if there is nothing to replace.
  const former = await runCommand('ca.show', {}, context)
  for (const line of CONSEQUENCES) context.progress(line)
  if (!options.yes) {
    if (!(context.isLive && process.stdin.isTTY))
      throw new UsageError('nothing was replaced, because there is no terminal to ask at: give -y')
    if (!(await confirm('Replace it?', context, { isRisky: true })))
      throw new UsageError('nothing was replaced')
  }
  const ca = await runCommand('ca.replace', {}, context)
  const steps = [
    `On each device that has installed "${former.name}", remove it.`,
    'Install the new CA in its place: mycelium ca --pem > ca.crt',
    'If you use SSH, replace the line in known_hosts: mycelium ssh',
    ...renewalSteps(ca),
  ]
  const done = toDo(`The CA is now "${ca.name}", with the SHA-256 ${ca.fingerprint}`, '').trimEnd()
  const lines = [done, ...steps.map((step) => `  ${context.typed(step)}`)]
  context.result('mycelium.ca.replace/1', ca, () => lines)
}

export const renewalLines: PlainLines<Commands['ca.renewals']> = (renewals, typed) => {
  const steps = renewalSteps(renewals).map((step) => typed(step))
  return steps.length > 0 ? steps : ['Nothing is left to renew.']
}

function renewalSteps({ people, keys }: ResultOf<Commands['ca.renewals']>): string[] {
  return [
    ...people.flatMap(({ name, hadLogin, hadPassword }) => [
      ...(hadLogin ? [`For the command line of ${name}: mycelium person invite ${name}`] : []),
      ...(hadPassword ? [`For the password of ${name}: mycelium page invite ${name}`] : []),
    ]),
    ...keys.map(({ name, grants }) => {
      const [own, person] = name.split('/').reverse()
      const create = `mycelium key create ${own} --grant ${grants.join(' --grant ')}`
      return `For the key ${name}${person ? `, as ${person}` : ''}: ${create}`
    }),
  ]
}
