/** The node component of this package. It needs the optional peer dependencies. */
export { VOLUME_COMMANDS, type VolumeView } from './commands.ts'
export { volumesComponent } from './component.ts'
export type {
  AttachOptions,
  NewVolume,
  UsedVolume,
  VolumeChange,
  Volumes,
  VolumesOfNode,
} from './volumes.ts'
