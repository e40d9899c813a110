// Browsers offer no MD5, and no other digest on plain HTTP. S3 accepts CRC-32 instead.

const POLYNOMIAL = 0xedb88320;

const TABLE = Int32Array.from({ length: 256 }, (_, remainder) => {
  for (let bit = 0; bit < 8; bit++) remainder = (remainder >>> 1) ^ (remainder & 1) * POLYNOMIAL;
  return remainder;
});

/**
 * The value of the header x-amz-checksum-crc32.
 * @param {Uint8Array} data
 */
export function crc32(data) {
  let crc = -1;
  for (let i = 0; i < data.length; i++) crc = TABLE[(crc ^ data[i]) & 0xff] ^ (crc >>> 8);
  return btoa(String.fromCharCode(...[24, 16, 8, 0].map((shift) => (~crc >>> shift) & 0xff)));
}
