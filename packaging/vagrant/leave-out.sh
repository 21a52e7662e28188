# Adds to `options`, those of mmdebstrap, what the disk of an emulated machine does without.
# Drivers of hardware that no emulated machine has would be four fifths of the disk.
unwanted=(drivers/{gpu,media,infiniband,iio,staging,isdn,comedi,bluetooth,usb,scsi,ata,mtd,hid}
  drivers/{input,video,hwmon,thunderbolt,net/ethernet,net/wireless,net/usb,net/can}
  sound fs/{btrfs,xfs,ocfs2,gfs2,nfs,nfsd,smb,ceph,bcachefs,f2fs} net/{wireless,mac80211,bluetooth})
for path in "${unwanted[@]}"; do
  options+=("--dpkgopt=path-exclude=/usr/lib/modules/*/kernel/$path/*")
done
for path in doc man locale info; do options+=("--dpkgopt=path-exclude=/usr/share/$path/*"); done
