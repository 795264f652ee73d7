/** The key of the VPN's record. It exists while the VPN is enabled. */
export const VPN_KEY = 'config/vpn/server'

/** The UDP port at the VPN's LAN address, and the default of the public one. */
export const LISTEN_PORT = 51_820
/** The devices' default subnet. Gateways and Docker Engine never choose it by themselves. */
export const SUBNET_DEFAULT = '10.76.0.0/24'
/** The most devices. They fit into a /24 beside the name server. */
export const DEVICES_MAX = 250
/** How often an idle end sends a packet, so that a NAT on the way keeps its mapping. */
export const KEEPALIVE_SECONDS = 25
