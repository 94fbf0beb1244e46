/** The lab's subnet plus the addresses of fake hosts, which must never be contacted. */
export const fleetNetwork = '10.77.0.0/16';
