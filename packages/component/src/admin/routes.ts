/** The route of the admin socket that describes a component of the network, before its name. */
export const COMPONENT_PATH = '/v1/components/'
