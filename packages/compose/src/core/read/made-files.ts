/** Delivers the files that a template carries as text to the services that mount them. */
import { advise } from '@mycelium/interface/errors'
import { isWithin } from '../apply/file-merge.ts'
import { type ComposeModel, type ComposeResource, PROJECT_FOLDER } from '../model/project-source.ts'
import type { MadeFile } from './dialects/dialect.ts'
import { mapValues } from '../model/move-paths.ts'
import type { RemarksAt } from '../model/outline.ts'
import { withVariables } from '../model/placeholders.ts'
import { literal, unescaped } from '../model/variables.ts'

export const modeOf = ({ text }: MadeFile): number => (text.startsWith('#!') ? 0o755 : 0o644)

/**
 * Returns the files to upload, and the model with the others as `configs`. Compose writes those
 * into each new container, after it has filled in the values that only the guest knows.
 *
 * @param files - with their paths in the guest
 */
export function deliverMadeFiles(
  model: ComposeModel,
  files: readonly MadeFile[],
  at: RemarksAt,
): { readonly model: ComposeModel; readonly uploads: readonly MadeFile[] } {
  const uploads = new Set<MadeFile>()
  const configs: Record<string, ComposeResource> = {}
  const services = mapValues(model.services, (service, name) => {
    const added: { source: string; target: string; mode: number }[] = []
    const volumes = (service.volumes ?? []).flatMap((mount) => {
      const source = unescaped(mount.source ?? '')
      const mounted = files.filter(({ path }) => mount.type === 'bind' && isWithin(path, source))
      const written = mounted.filter(
        ({ path, text }) => !isWithin(path, PROJECT_FOLDER) || withVariables(text) !== text,
      )
      for (const file of mounted) if (!written.includes(file)) uploads.add(file)
      for (const file of written) {
        const key = `template-file-${files.indexOf(file)}`
        const target = mount.target + literal(file.path.slice(source.length))
        configs[key] = { content: withVariables(literal(file.text)) }
        added.push({ source: key, target, mode: modeOf(file) })
      }
      if (written.some(({ path }) => path === source)) return []
      // Compose cannot write into a directory that is mounted read-only.
      return written.length > 0 ? { ...mount, read_only: false } : mount
    })
    if (added.length === 0) return service
    if (service['read_only']) {
      at(['services', name, 'read_only']).refuse(
        advise(`a file with generated values cannot be written into ${name}`, 'remove read_only'),
      )
    }
    return { ...service, volumes, configs: [...(service.configs ?? []), ...added] }
  })
  const more = Object.keys(configs).length > 0 && { configs: { ...model.configs, ...configs } }
  return { model: { ...model, services, ...more }, uploads: [...uploads] }
}
