//! Python packages that tests communicate with, in virtual environments in the target folder.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result};

use crate::command::Cmd;
use crate::workspace::Workspace;

/// A virtual environment with packages. Versions are in the format of pip.
pub(crate) struct Environment {
    /// The name of the folder.
    folder: &'static str,
    /// The packages.
    packages: &'static [&'static str],
    /// The tests that use it, for messages.
    tests: &'static str,
}

/// Clients for MQTT, AMQP and SQS, and an SQS server. Qpid Proton is distributed as source code, so
/// pip needs a C compiler and the headers of Python.
pub(crate) const BRIDGE: Environment = Environment {
    folder: "peers",
    packages: &[
        "boto3==1.44.8",
        "moto[server]==5.2.5",
        "paho-mqtt==2.2.0",
        "pika==1.5.2",
        "python-qpid-proton==0.40.0",
    ],
    tests: "tests of bridge-codec",
};

/// The official client of BlazingMQ.
pub(crate) const BLAZINGMQ: Environment = Environment {
    folder: "blazingmq",
    packages: &["blazingmq==1.2.2"],
    tests: "tests of BlazingMQ sessions",
};

impl Environment {
    /// Returns the folder of the environment.
    fn home(&self, ws: &Workspace) -> PathBuf {
        ws.target.join(self.folder)
    }

    /// Installs the packages, unless these versions are installed.
    pub(crate) fn install(&self, ws: &Workspace) -> Result<()> {
        let (home, marker) = (self.home(ws), self.home(ws).join("installed"));
        let packages = self.packages.join("\n");
        if fs::read_to_string(&marker).is_ok_and(|installed| installed == packages) {
            return Ok(());
        }
        ws.cmd("python3 -m venv").arg(&home).run().context("Python 3 with its venv module is needed")?;
        let pip = Cmd::program(&home.join("bin/pip")).arg("install").arg("--quiet");
        self.packages.iter().fold(pip, |cmd, package| cmd.arg(package)).run()?;
        fs::write(&marker, packages).with_context(|| format!("cannot write {}", marker.display()))
    }

    /// Returns the Python of the environment. If it cannot be installed, this is an error in CI, and a
    /// message elsewhere.
    pub(crate) fn python(&self, ws: &Workspace) -> Result<Option<PathBuf>> {
        match self.install(ws) {
            Ok(()) => Ok(Some(self.home(ws).join("bin/python3"))),
            Err(error) if ws.ci => Err(error),
            Err(error) => {
                println!(
                    "SKIPPED: {}, because their Python packages cannot be installed: {error:#}",
                    self.tests
                );
                Ok(None)
            }
        }
    }
}
