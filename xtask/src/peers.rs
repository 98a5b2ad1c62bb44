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
}

/// Clients for MQTT, AMQP and SQS, and an SQS server. Qpid Proton is distributed as source code, so
/// pip needs a C compiler and the headers of Python.
pub(crate) const BRIDGE: Environment = Environment {
    folder: "peers",
    packages: &[
        "boto3==1.44.8",
        // moto's server needs these two. Its extra `server` would add the large dependencies of all other services.
        "flask==3.1.3",
        "flask-cors==6.0.5",
        "moto[sqs]==5.2.5",
        "paho-mqtt==2.2.0",
        "pika==1.5.2",
        "python-qpid-proton==0.40.0",
    ],
};

/// The official client of BlazingMQ.
pub(crate) const BLAZINGMQ: Environment =
    Environment { folder: "blazingmq", packages: &["blazingmq==1.2.2"] };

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
        ws.cmd("python3 -m venv").arg(&home).install("Python 3 with its venv module")?;
        let pip = Cmd::program(&home.join("bin/pip")).arg("install").arg("--quiet");
        pip.args(self.packages).install(&self.packages.join(" or "))?;
        fs::write(&marker, packages).with_context(|| format!("cannot write {}", marker.display()))
    }

    /// Installs the environment, and returns its Python.
    pub(crate) fn python(&self, ws: &Workspace) -> Result<PathBuf> {
        self.install(ws)?;
        Ok(self.home(ws).join("bin/python3"))
    }
}
