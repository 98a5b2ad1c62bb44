//! Programs that the checks need, and that neither rustup nor cargo installs.

use anyhow::{Result, bail};

use crate::steps::Step;
use crate::workspace::Workspace;

/// A Debian package.
pub(crate) struct Need {
    /// The name of the package.
    pub(crate) package: &'static str,
    /// A shell command that succeeds if the package is installed.
    probe: &'static str,
    /// The steps that need it.
    steps: &'static [&'static str],
}

/// All packages.
const NEEDS: &[Need] = &[
    Need {
        package: "python3-venv",
        probe: "python3 -c 'import ensurepip, venv'",
        steps: &["sessions", "peers", "features", "deny", "scripts", "fuzz"],
    },
    Need {
        package: "python3-dev",
        probe: r#"python3 -c 'import os, sysconfig; os.stat(sysconfig.get_path("include") + "/Python.h")'"#,
        steps: &["peers"],
    },
    Need { package: "mosquitto", probe: "PATH=$PATH:/usr/sbin command -v mosquitto", steps: &["peers"] },
    Need {
        package: "rabbitmq-server",
        // With micromamba, the step installs a newer RabbitMQ itself.
        probe: "micromamba --version || PATH=$PATH:/usr/sbin command -v rabbitmq-server",
        steps: &["peers"],
    },
    Need { package: "python3", probe: "python3 --version", steps: &["programs"] },
    Need { package: "tshark", probe: "tshark --version", steps: &["programs", "upgrade"] },
    Need { package: "lua5.4", probe: "luac5.4 -v", steps: &["programs"] },
    Need { package: "groff", probe: "groff --version", steps: &["programs"] },
    Need { package: "zsh", probe: "zsh --version", steps: &["programs"] },
    Need { package: "fish", probe: "fish --version", steps: &["programs"] },
    Need {
        package: "gcc-multilib",
        probe: "echo 'int main() {}' | cc -m32 -x c -o /dev/null -",
        steps: &["i686"],
    },
    Need {
        package: "chromium",
        probe: "chromium --version || chromium-browser --version || google-chrome --version",
        steps: &["page"],
    },
    Need { package: "valgrind", probe: "valgrind --version", steps: &["benches", "cost"] },
    Need { package: "qemu-system-arm", probe: "qemu-system-arm --version", steps: &["firmware"] },
    Need { package: "zstd", probe: "zstd --version", steps: &["programs"] },
    Need { package: "g++", probe: "c++ --version", steps: &["fuzz"] },
];

impl Need {
    /// Returns true if a step cannot run without it.
    pub(crate) fn stops(&self, step: &Step) -> bool {
        self.steps.contains(&step.name)
    }
}

/// Returns the packages that the steps need and that are not installed.
pub(crate) fn missing<'s>(ws: &Workspace, steps: impl IntoIterator<Item = &'s Step>) -> Vec<&'static Need> {
    let names: Vec<_> = steps.into_iter().map(|step| step.name).collect();
    let used = NEEDS.iter().filter(|need| need.steps.iter().any(|step| names.contains(step)));
    used.filter(|need| !ws.cmd("sh -c").arg(need.probe).succeeds()).collect()
}

/// Prints the missing packages, how to install them, and which checks are skipped.
///
/// In CI, a missing package is an error, because nothing may be skipped.
pub(crate) fn report(ws: &Workspace, missing: &[&Need]) -> Result<()> {
    if missing.is_empty() {
        return Ok(());
    }
    println!("missing programs:");
    for need in missing {
        println!("  {:14} needed for the steps {}", need.package, need.steps.join(", "));
    }
    let packages: Vec<_> = missing.iter().map(|need| need.package).collect();
    let install = format!("apt-get install {}", packages.join(" "));
    if ws.ci {
        bail!("CI must not skip any checks; to install the missing programs: {install}");
    }
    println!("to install them: {install}");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::steps::STEPS;

    #[test]
    fn every_need_belongs_to_steps() {
        for need in NEEDS {
            assert!(!need.steps.is_empty(), "{}", need.package);
            for name in need.steps {
                assert!(STEPS.iter().any(|step| step.name == *name), "{}: no step {name}", need.package);
            }
        }
    }

    #[test]
    fn a_need_stops_only_its_steps() {
        let stopped = |package: &str, step: &str| {
            let need = NEEDS.iter().find(|need| need.package == package).unwrap();
            need.stops(STEPS.iter().find(|found| found.name == step).unwrap())
        };
        assert!(stopped("gcc-multilib", "i686"));
        assert!(!stopped("gcc-multilib", "tests"));
        assert!(!stopped("tshark", "tests"));
    }
}
