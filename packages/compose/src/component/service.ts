import type { ServiceKey } from '@mycelium/component'
import type { CertificatesOfProjects } from './https/certificate-access.ts'
import type { ProjectsOfNode } from './handlers/project-disks.ts'

/** The disks and certificates of projects. */
export const PROJECTS_SERVICE: ServiceKey<ProjectsOfNode & CertificatesOfProjects> = {
  name: 'projects',
}
