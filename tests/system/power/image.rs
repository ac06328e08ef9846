//! Simulates a power cut by replacing a directory's contents with the data that would have survived.
//!
//! The seed determines whether unsynced data is lost, truncated, partly zeroed or intact. `SimulatedDisk::new` marks the directory's
//! initial files as durable, and each power cut does the same for the surviving files.

use std::fs::{self, File};
use std::io::{Read, Seek, SeekFrom, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use rand::RngExt;
use rand::rngs::StdRng;

use super::disk::Disk;

/// Effect of a power cut on unsynced data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tail {
    /// All unsynced data is lost.
    Gone,
    /// Unsynced data is replaced with zeros from a certain offset onwards, as if the file's new size had reached the disk but its content
    /// had not.
    Zeros,
    /// The effect is chosen separately for each file: its unsynced data is lost, truncated, partly zeroed or intact.
    Any,
}

/// Total data lost in power cuts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lost {
    /// Number of lost bytes.
    pub bytes: u64,
    /// Number of bytes that were replaced with zeros.
    pub zeros: u64,
    /// Number of directory changes (file creations, renames and deletions) that were lost.
    pub names: usize,
}

impl std::ops::AddAssign for Lost {
    fn add_assign(&mut self, other: Self) {
        self.bytes += other.bytes;
        self.zeros += other.zeros;
        self.names += other.names;
    }
}

/// A directory that supports simulated power cuts.
#[derive(Clone, Debug)]
pub struct SimulatedDisk {
    root: PathBuf,
    vault: PathBuf,
    journal: PathBuf,
}

impl SimulatedDisk {
    /// Treats the directory's current contents as durable. Also creates a vault and a journal next to the directory. The vault holds a hard
    /// link to every file, and the journal records every change.
    pub fn new(root: PathBuf) -> Self {
        let beside = |suffix: &str| PathBuf::from(format!("{}.{suffix}", root.display()));
        let disk = Self { vault: beside("vault"), journal: beside("journal"), root };
        disk.record();
        disk
    }

    /// Returns the environment variables for powerloss.c.
    pub fn environment(&self) -> Vec<(String, PathBuf)> {
        let named = [("ROOT", &self.root), ("VAULT", &self.vault), ("JOURNAL", &self.journal)];
        named.map(|(name, path)| (format!("POWERLOSS_{name}"), path.clone())).into()
    }

    fn record(&self) {
        let _ = fs::remove_dir_all(&self.vault);
        fs::create_dir_all(&self.vault).expect("the directory can be created");
        fs::create_dir_all(&self.root).expect("the directory can be created");
        let mut lines = String::new();
        self.record_directory(&self.root, &mut lines);
        fs::write(&self.journal, lines).expect("the journal is writable");
    }

    fn record_directory(&self, directory: &Path, lines: &mut String) {
        for entry in fs::read_dir(directory).expect("the directory is readable") {
            let path = entry.expect("the directory is readable").path();
            let name = self.name(&path);
            if path.is_dir() {
                *lines += &format!("M {name}\n");
                self.record_directory(&path, lines);
            } else {
                let about = path.metadata().expect("the file's metadata can be read");
                fs::hard_link(&path, self.vault.join(about.ino().to_string()))
                    .expect("both paths are on the same file system");
                *lines += &format!("C {0} {name}\nS {0} {1}\n", about.ino(), about.len());
            }
        }
        *lines += &format!("D {}\n", self.name(directory));
    }

    fn name(&self, path: &Path) -> String {
        path.strip_prefix(&self.root).expect("the path is below the root").display().to_string()
    }

    /// Simulates a power cut. No process may be using the directory.
    pub fn cut(&self, tail: Tail, rng: &mut StdRng) -> Lost {
        let disk = Disk::of(&fs::read_to_string(&self.journal).expect("the journal exists"));
        let pending = disk.changes_pending();
        let kept = if tail == Tail::Gone { 0 } else { rng.random_range(0..=pending) };
        let disk = disk.after_cut(kept);
        let mut lost = Lost { names: pending - kept, ..Lost::default() };
        let image = self.root.with_extension("image");
        fs::create_dir_all(&image).expect("the directory can be created");
        disk.directories().for_each(|path| fs::create_dir_all(image.join(path)).expect("the directory can be created"));
        for (path, file) in disk.files() {
            let content = self.vault.join(file.ino.to_string());
            lost += copy(&content, &image.join(path), file.synced, tail, rng);
        }
        fs::remove_dir_all(&self.root).expect("the directory can be removed");
        fs::rename(&image, &self.root).expect("both paths are on the same file system");
        self.record();
        lost
    }
}

/// Copies the part of a file that survives the power cut.
fn copy(from: &Path, to: &Path, synced: u64, tail: Tail, rng: &mut StdRng) -> Lost {
    let mut content = Vec::new();
    File::open(from).and_then(|mut file| file.read_to_end(&mut content)).expect("the vault contains every file");
    let (synced, size) = ((synced as usize).min(content.len()), content.len());
    let somewhere = |rng: &mut StdRng| rng.random_range(synced..=size);
    let case = if tail == Tail::Any { rng.random_range(0..4) } else { 0 };
    let (whole, zeros) = match (tail, case) {
        (Tail::Gone, _) | (Tail::Any, 0) => (synced, false),
        (Tail::Zeros, _) | (Tail::Any, 1) => (somewhere(rng), true),
        (Tail::Any, 2) => (somewhere(rng), false),
        (Tail::Any, _) => (size, false),
    };
    let rest = (size - whole) as u64;
    let mut file = File::create(to).expect("the image is writable");
    file.write_all(&content[..whole]).expect("the image is writable");
    if zeros {
        file.seek(SeekFrom::Start(whole as u64))
            .and_then(|_| file.set_len(size as u64))
            .expect("the file can be extended");
        return Lost { zeros: rest, ..Lost::default() };
    }
    Lost { bytes: rest, ..Lost::default() }
}
